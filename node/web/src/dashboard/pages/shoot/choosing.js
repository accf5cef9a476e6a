// Choosing works without this script. It adds a live count and ranges, and keeps the choice in the address.
"use strict";

(() => {
  const count = document.querySelector("[data-pick]");
  if (!count) return;
  const inputs = [...document.querySelectorAll("input[name=photo]")];
  const boxes = inputs.filter((input) => input.type === "checkbox");
  let last = -1;

  /** Writes the bitmap that `Pick::parse` reads. */
  function update() {
    const chosen = inputs.filter((input) => input.checked || input.type === "hidden");
    count.textContent = chosen.length;
    const digits = [];
    for (const { dataset } of chosen) digits[dataset.at >> 2] |= 1 << (dataset.at & 3);
    const url = new URL(location.href);
    url.searchParams.set("pick", `${count.dataset.pick}.${Array.from(digits, (digit) => (digit ?? 0).toString(16)).join("")}`);
    history.replaceState(null, "", url);
  }

  document.addEventListener("click", (event) => {
    const box = event.target.closest("label")?.control;
    const at = boxes.indexOf(box);
    if (at < 0) return;
    if (event.target !== box) {
      // Firefox does not pass a click on a label to its box while Shift is held.
      if (!event.shiftKey) return;
      event.preventDefault();
      box.checked = !box.checked;
    }
    if (event.shiftKey && last >= 0) {
      for (const other of boxes.slice(Math.min(last, at), Math.max(last, at) + 1)) other.checked = box.checked;
    }
    last = at;
    update();
  });
})();
