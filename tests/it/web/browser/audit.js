// What is wrong with the page, as a list. The body of a function that the driver calls, after it has defined SETTING_KEYS.
const root = document.documentElement;

async function audit() {
  const before = root.innerHTML;
  const { violations } = await axe.run({ preload: false, resultTypes: ["violations"] });
  const findings = violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
  for (const image of document.images) {
    if (image.getBoundingClientRect().top < innerHeight) await image.decode().catch(() => findings.push(image.src));
  }
  // Commands, keys of settings, peer ids and error numbers belong into a folded "Details".
  const shown = document.body.cloneNode(true);
  for (const part of shown.querySelectorAll("details, script, noscript")) {
    if (!part.matches("details") || (part.querySelector("summary").textContent === "Details" && !part.open)) part.remove();
  }
  for (const part of shown.querySelectorAll("*")) part.before(" "), part.after(" ");
  const keys = SETTING_KEYS.map((key) => key.replaceAll(".", "\\.")).join("|");
  const jargon = new RegExp(`(?<![\\w/.-])(safelight [a-z-]+|--[a-z]+|(${keys})\\b)|/p2p|/ip[46]/|12D3KooW|os error`, "g");
  for (const { index } of shown.textContent.matchAll(jargon)) findings.push(`jargon: ${shown.textContent.substr(index, 80)}`);
  // The limits hold for the top of the overview as it first appears.
  const top = document.querySelector("#top");
  if (top && !top.querySelector("details[open]")) {
    const visible = [top, ...top.querySelectorAll("*")].filter((one) => one.checkVisibility());
    const words = top.innerText.trim().split(/\s+/).length;
    const buttons = visible.filter((one) => one.matches(".button")).length;
    const tones = visible.filter((one) => one.matches(".safe, .busy, .risk, .hint")).length;
    if (words > 80 || buttons > 4 || tones > 1) findings.push(`${words} words, ${buttons} buttons, ${tones} colours: ${top.innerText}`);
  }
  for (const size of ["200%", ""]) {
    root.style.fontSize = size;
    if (root.scrollWidth > innerWidth) findings.push(`too wide at text size ${size}`);
  }
  // A page that refreshed itself meanwhile is looked at again.
  return findings.length && before !== root.innerHTML ? audit() : findings;
}

return audit();
