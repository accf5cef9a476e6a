// The dialog of the folder picker. Names are only ever set as text.
const DIALOG = `<form class="stack">
  <h2 id="folders-title">Choose a folder</h2>
  <div class="row">
    <button class="button" type="button" name="start">Drives and places</button>
    <button class="button" type="button" name="up">Up</button>
  </div>
  <p class="soft" role="status"></p>
  <ul aria-label="Folders"></ul>
  <label class="field">New folder in here, if you want one<input name="fresh" autocomplete="off" pattern="[^\\/\\\\]*"></label>
  <div class="row">
    <button class="button main" name="use">Use this folder</button>
    <button class="button" type="button" name="cancel">Cancel</button>
  </div>
</form>`;

function pick(field, source) {
  const dialog = Object.assign(document.createElement("dialog"), { className: "folders card", innerHTML: DIALOG });
  dialog.setAttribute("aria-labelledby", "folders-title");
  const [form, status, list] = ["form", "p", "ul"].map((name) => dialog.querySelector(name));
  const { start, up, fresh, use, cancel } = form.elements;
  let [here, latest] = [{}, 0];

  async function show(path) {
    const turn = ++latest;
    status.textContent = "Looking…";
    use.disabled = true;
    const answer = await fetch(`${source}?${new URLSearchParams({ path })}`)
      .then((answer) => answer.json())
      .catch(() => ({ folders: [], note: "Safelight does not answer. Load the page again." }));
    // A slow drive must not replace what was opened since.
    if (turn !== latest) return;
    here = answer;
    status.textContent = [here.path, here.note].filter(Boolean).join(": ") || "On the computer that runs Safelight";
    list.replaceChildren(...here.folders.map(row));
    up.disabled = use.disabled = fresh.disabled = !here.path;
    (list.querySelector("button") ?? (here.path ? use : start)).focus();
  }

  function row({ name, path }) {
    const item = document.createElement("li");
    item.append(Object.assign(document.createElement("button"), { type: "button", textContent: name, onclick: () => show(path) }));
    return item;
  }

  list.onkeydown = (event) => {
    const side = { ArrowDown: "nextSibling", ArrowUp: "previousSibling" }[event.key];
    if (!side) return;
    event.preventDefault();
    event.target.closest("li")?.[side]?.firstChild.focus();
  };
  start.onclick = () => show("");
  up.onclick = () => show(here.parent);
  cancel.onclick = () => dialog.close();
  form.onsubmit = (event) => {
    event.preventDefault();
    const name = fresh.value.trim();
    const path = here.path + (name && !here.path.endsWith(here.separator) ? here.separator : "") + name;
    // A text field drops line breaks. The server turns these stand-ins back (`escape_line_breaks`).
    field.value = path.replaceAll("\r", "\ufdd0").replaceAll("\n", "\ufdd1");
    dialog.close();
  };
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
  show(field.value);
}

document.addEventListener("click", ({ target }) => {
  if (target.matches("[data-pick]")) pick(target.closest(".picker").querySelector("input"), target.dataset.pick);
});
