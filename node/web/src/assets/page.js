// Every page works without this script. With it, pages stay up to date.
"use strict";

const LOOK_MS = 5000;
const PATIENCE_MS = 20000;
/** The live parts as they came, before anybody unfolded something or typed there. */
const asSent = new Map([...document.querySelectorAll("[data-live]")].map((part) => [part, part.innerHTML]));
/** Never ends, so that no further refresh interrupts the page that is coming. */
const leave = (go) => new Promise(go);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Loads the page again, and replaces the parts marked `data-live` that have changed. */
async function refresh() {
  const answer = await fetch(location.href, { headers: { "Safelight-Refresh": "1" }, signal: AbortSignal.timeout(PATIENCE_MS) });
  if (answer.redirected || answer.status === 404) return leave(() => location.replace(answer.url));
  if (!answer.ok) throw new Error(answer.statusText);
  const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
  document.title = fresh.title;
  for (const part of document.querySelectorAll("[data-live]")) {
    const next = fresh.getElementById(part.id);
    if (!next) return leave(() => location.reload());
    part.toggleAttribute("data-live", next.hasAttribute("data-live"));
    if (asSent.get(part) === next.innerHTML) continue;
    asSent.set(part, next.innerHTML);
    replace(part, next);
  }
}

/** Keeps what was chosen, and where the keyboard was. */
function replace(part, next) {
  const chosen = [...part.querySelectorAll(":checked")].map((input) => input.value);
  const focused = part.contains(document.activeElement) && document.activeElement.outerHTML;
  const title = (details) => details.matches(".technical") ? details.textContent : details.firstElementChild.textContent;
  const unfolded = [...part.querySelectorAll("details[open]")].map(title);
  part.replaceChildren(...next.childNodes);
  for (const details of part.querySelectorAll("details")) details.open ||= unfolded.includes(title(details));
  for (const control of part.querySelectorAll("a, button, input, summary")) {
    if (chosen.includes(control.value)) control.checked = true;
    if (control.outerHTML === focused) control.focus({ preventScroll: true });
  }
}

/** A page that cannot be refreshed says so, in place of a "safe" that may be old. */
async function keepFresh() {
  let wake = () => {};
  const source = document.querySelector("[data-events]")?.dataset.events;
  if (source) {
    const events = new EventSource(source);
    events.onmessage = () => wake();
    events.onerror = () => (events.close(), wake());
  }
  document.addEventListener("visibilitychange", () => wake());
  let [misses, heard] = [0, Date.now()];
  while (document.querySelector("[data-live]")) {
    await Promise.race([sleep(misses || source !== undefined ? 1000 : LOOK_MS), new Promise((resolve) => (wake = resolve))]);
    if (document.hidden) {
      document.title = "Safelight";
      continue;
    }
    // After a night in a pocket, nothing is shown until it is known to hold.
    document.body.classList.toggle("stale", Date.now() - heard > PATIENCE_MS);
    misses = await refresh().then(() => 0, () => misses + 1);
    if (!misses) (heard = Date.now()), document.body.classList.remove("stale");
    document.body.classList.toggle("unreached", misses > 1);
    if (misses > 1) document.title = "Safelight does not answer";
  }
}

document.addEventListener("click", async ({ target }) => {
  if (target.matches("[data-back]")) history.back();
  if (target.matches("[data-print]")) print();
  if (target.matches("[data-copy]")) {
    await navigator.clipboard.writeText(target.dataset.copy);
    target.textContent = "Copied";
  }
});

document.addEventListener("keydown", ({ key, target, altKey, metaKey }) => {
  const rel = { ArrowLeft: "prev", ArrowRight: "next" }[key];
  if (rel && !altKey && !metaKey && !target.closest("form")) document.querySelector(`a[rel=${rel}]`)?.click();
});

/** A link to a part that is folded away unfolds it. */
function unfold() {
  document.getElementById(location.hash.slice(1))?.closest("details")?.setAttribute("open", "");
}

addEventListener("hashchange", unfold);
unfold();
document.documentElement.classList.add("scripted");
document.querySelector("form[data-submit]")?.submit();
keepFresh();
