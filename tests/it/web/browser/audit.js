// What is wrong with the page, as a list. The body of a function that the driver calls.
const root = document.documentElement;

async function audit() {
  const before = root.innerHTML;
  const { violations } = await axe.run({ preload: false, resultTypes: ["violations"] });
  const findings = violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
  for (const image of document.images) {
    if (image.getBoundingClientRect().top < innerHeight) await image.decode().catch(() => findings.push(image.src));
  }
  for (const size of ["200%", ""]) {
    root.style.fontSize = size;
    if (root.scrollWidth > innerWidth) findings.push(`too wide at text size ${size}`);
  }
  // A page that refreshed itself meanwhile is looked at again.
  return findings.length && before !== root.innerHTML ? audit() : findings;
}

return audit();
