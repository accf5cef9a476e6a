// The upload form: hands files to the queue, and says how far they are.
(async () => {
  const part = name => document.getElementById(`upload-${name}`);
  const card = document.getElementById("upload"), form = part("form"), csrf = card.dataset.csrf;
  // The time left goes by what arrived in the last half minute, and is not guessed from less than some seconds.
  const MEASURED_MS = 30000, LEAST_MEASURED_MS = 4000, MOST_PROBLEMS_SHOWN = 50;
  let jobs = [], sending = null, samples = [], begun = 0, obstacle, storing, awake, worker;

  const files = count => `${count.toLocaleString("en")} ${count === 1 ? "file" : "files"}`;
  const size = bytes => bytes < 1e9 ? `${(bytes / 1e6).toFixed(1)} MB` : `${(bytes / 1e9).toFixed(2)} GB`;
  const sum = (list, key) => list.reduce((all, item) => all + item[key], 0);

  function timeLeft(bytes) {
    const span = Math.min(MEASURED_MS, Date.now() - begun);
    samples = samples.filter(sample => sample.at >= Date.now() - span);
    const minutes = bytes / sum(samples, "bytes") * span / 60000;
    if (span < LEAST_MEASURED_MS || !Number.isFinite(minutes)) return "";
    if (minutes < 1) return ", less than a minute left";
    const [count, unit] = minutes < 100 ? [Math.round(minutes), "minute"] : [Math.round(minutes / 60), "hour"];
    return `, about ${count} ${unit}${count === 1 ? "" : "s"} left`;
  }

  // The state, its sentence and the small print.
  function standing(sent, total) {
    const done = jobs.filter(job => job.done).length, failed = jobs.filter(job => job.problem).length;
    const far = `${done.toLocaleString("en")} of ${files(jobs.length)} received`;
    if (!jobs.length) return ["idle", "", ""];
    if (sending && obstacle) return ["waiting", `Waiting: ${obstacle}.`, `${far}. It goes on by itself.`];
    if (sending) return ["sending", `Sending ${files(jobs.length)}.`, `${far}. ${size(sent)} of ${size(total)}${timeLeft(total - sent)}.`];
    if (jobs.some(isOpen)) return ["elsewhere", "Another tab has taken over.", ""];
    if (failed) return ["failed", `${files(failed)} not received.`, `${far}. Keep the originals.`];
    if (storing?.trouble) return ["received", `${files(done)} received.`, `Keep the originals: ${storing.trouble}.`];
    if (storing?.waiting_files !== 0) return ["received", `${files(done)} received.`, "Not in the library yet. Keep the originals."];
    return ["stored", `${files(done)} stored in the studio.`, "Keep the originals until the overview calls the shoot safe."];
  }

  function show() {
    const good = jobs.filter(job => !job.problem), [sent, total] = [sum(good, "offset"), sum(good, "size")];
    const [state, sentence, detail] = standing(sent, total);
    card.dataset.state = state;
    // A screen reader reads out whatever is set.
    if (part("status").textContent !== sentence) part("status").textContent = sentence;
    part("detail").textContent = detail;
    Object.assign(part("progress"), { hidden: !sending, value: total ? sent / total : 0 });
    part("stop").hidden = !sending && state !== "failed";
    part("again").hidden = state !== "failed";
    const line = job => Object.assign(document.createElement("li"), { textContent: `${job.name}: ${job.problem}` });
    part("problems").replaceChildren(...jobs.filter(job => job.problem).slice(0, MOST_PROBLEMS_SHOWN).map(line));
  }

  function tell(bytes, why) {
    if (obstacle && bytes) [begun, samples] = [Date.now(), []];
    else if (bytes) samples.push({ at: Date.now(), bytes });
    if (bytes || why) obstacle = why;
  }

  async function keepGoing() {
    if (!sending) return;
    worker?.sync.register(LOCK).catch(() => note("screen"));
    if (!document.hidden && awake?.released !== false) awake = await navigator.wakeLock?.request("screen").catch(() => {});
    if (!sending) awake?.release();
  }

  async function send() {
    if (sending) return;
    const mine = sending = new AbortController(), ticking = setInterval(show, 250);
    [begun, samples, obstacle, storing] = [Date.now(), [], null, null];
    const run = async () => {
      keepGoing();
      while (!mine.signal.aborted && jobs.some(isOpen)) await new Sender(jobs, mine.signal, tell).run();
    };
    show();
    await (navigator.locks?.request(LOCK, { steal: true }, run) ?? run()).catch(() => mine.abort());
    clearInterval(ticking);
    if (sending === mine) sending = null;
    if (!sending) awake?.release();
    await untilStored();
  }

  async function untilStored() {
    for (show(); card.dataset.state === "received"; await pause(1000)) {
      const asked = begun, answer = await ask({ csrf }, "GET", UPLOADS).then(answer => answer.json()).catch(() => {});
      if (asked !== begun) return;
      storing = answer;
      show();
      if (storing?.waiting_files === 0) return forget("jobs", jobs);
    }
  }

  // A file that broke off and is chosen again goes on where it was.
  function jobOf(file, id, broken) {
    const about = { name: file.name, size: file.size, modified: file.lastModified, shoot: form.elements.shoot.value };
    const known = broken.find(job => job.problem && Object.keys(about).every(key => job[key] === about[key]));
    if (!known) jobs.push({ id, ...about, csrf, offset: 0 });
    return Object.assign(known ?? jobs[jobs.length - 1], { file, problem: null });
  }

  function resume() {
    jobs.forEach(job => Object.assign(job, { csrf, problem: null }));
    keepJobs(jobs);
    if (jobs.length) send();
  }

  function note(which) {
    for (const line of card.querySelectorAll("[data-note]")) line.hidden = line.dataset.note !== which;
  }

  const loaded = keptJobs().then(before => jobs = before);
  form.addEventListener("submit", async event => {
    event.preventDefault();
    await loaded;
    if (storing?.waiting_files === 0) jobs = [];
    const round = [Date.now(), Math.random()], broken = jobs.filter(job => job.problem);
    const added = [...form.elements.files.files].map((file, at) => jobOf(file, [...round, at], broken));
    form.elements.files.value = "";
    keepJobs(added);
    keepFiles(added);
    send();
  });
  part("again").addEventListener("click", resume);
  part("stop").addEventListener("click", () => {
    sending?.abort();
    sending = null;
    const rest = jobs.filter(job => !job.done);
    jobs = jobs.filter(job => job.done);
    rest.filter(job => job.url).forEach(job => ask(job, "DELETE", job.url).catch(() => {}));
    ["jobs", "files"].forEach(name => forget(name, rest));
    untilStored();
  });
  document.addEventListener("visibilitychange", keepGoing);

  note(!isSecureContext ? "untrusted" : navigator.wakeLock ? "screen" : "open");
  await loaded;
  resume();
  show();
  if (!("SyncManager" in window && navigator.serviceWorker)) return;
  try {
    const registration = await navigator.serviceWorker.register("/upload/worker.js");
    while (!registration.active) await pause(200);
    worker = registration;
    note("background");
    keepGoing();
  } catch (error) {
    // A certificate whose warning was only clicked away.
    if (error.name === "SecurityError") note("untrusted");
  }
})();
