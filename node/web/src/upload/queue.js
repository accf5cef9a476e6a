// The files that are to be sent, and the sending by tus. Used by the page and by its service worker.

const UPLOADS = "/api/v1/uploads";
const LOCK = "safelight-upload";
const LANES = 3;
// A request should take some seconds: long enough to fill the line, short enough to show progress.
const FIRST_PIECE = 1 << 18, LARGEST_PIECE = 1 << 24, PIECE_MS = 2000;
// A proxy may refuse large requests. Pieces then shrink, but not below this.
const SMALLEST_PIECE = 1 << 14;
// After so many pieces in a row have arrived, a size at which the connection broke is tried again.
const PIECES_UNTIL_RETRY = 64;
const PATIENCE_MS = 120000, LONGEST_PAUSE_MS = 15000;
// A file is given up after so many refusals in a row that might have passed.
const TRIES = 8;

// The queue outlives the page where the browser keeps it. Where it does not, sending works all the same.
const database = new Promise((resolve, reject) => {
  const opening = indexedDB.open(LOCK);
  opening.onupgradeneeded = () => ["jobs", "files"].forEach(name => opening.result.createObjectStore(name));
  opening.onsuccess = () => resolve(opening.result);
  opening.onerror = reject;
});

function kept(name, work) {
  return database.then(base => new Promise(resolve => {
    const transaction = base.transaction(name, "readwrite");
    const request = work(transaction.objectStore(name));
    transaction.oncomplete = () => resolve(request?.result);
    transaction.onabort = () => resolve();
  })).catch(() => {});
}

// A job is { id, name, size, modified, shoot, csrf, url, offset, done, problem }, and its file.
const keepJobs = jobs => kept("jobs", store => jobs.forEach(({ file, ...job }) => store.put(job, job.id)));
const keepFiles = jobs => kept("files", store => jobs.forEach(job => store.put(job.file, job.id)));
const forget = (name, jobs) => kept(name, store => jobs.forEach(job => store.delete(job.id)));
const keptJobs = async () => await kept("jobs", store => store.getAll()) ?? [];
const isOpen = job => !job.done && !job.problem;
const pause = ms => new Promise(resolve => setTimeout(resolve, ms));
const base64 = text => btoa(String.fromCharCode(...new TextEncoder().encode(text)));

class Refusal extends Error {
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

class TooLarge extends Refusal {}

async function ask(job, method, url, { headers, body, signal } = {}) {
  const request = new AbortController(), abort = () => request.abort();
  const timer = setTimeout(abort, PATIENCE_MS);
  signal?.addEventListener("abort", abort);
  if (signal?.aborted) abort();
  try {
    headers = { "Tus-Resumable": "1.0.0", "X-CSRF-Token": job.csrf, ...headers };
    const answer = await fetch(url, { method, headers, body, redirect: "manual", signal: request.signal });
    if (answer.ok) return answer;
    const isOurs = answer.headers.has("Tus-Resumable"), status = answer.status;
    if (!isOurs && [0, 401, 403].includes(status)) throw new Refusal("reload this page and sign in again", 401);
    if (!isOurs && status === 413) throw new TooLarge("a proxy on the way refuses even small pieces of it", status);
    const said = await answer.json().catch(() => {});
    throw new Refusal(said?.error?.message ?? `the studio answered with error ${status}`, status);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

// Sends the open ones of `jobs` until `signal` ends it. `tell` hears of bytes that arrived, and of what holds things up.
class Sender {
  piece = FIRST_PIECE;
  // Upper limits for pieces, in bytes: one from a proxy's 413, one from broken connections.
  allowed = LARGEST_PIECE;
  unbroken = LARGEST_PIECE;
  arrivedInRow = 0;
  busy = new Set();

  constructor(jobs, signal, tell) {
    Object.assign(this, { jobs, signal, tell });
  }

  run() {
    return Promise.all(Array.from({ length: LANES }, async () => {
      const next = () => this.jobs.find(job => isOpen(job) && !this.busy.has(job));
      for (let job; !this.signal.aborted && (job = next()); this.busy.delete(job)) {
        this.busy.add(job);
        await this.persevere(job);
      }
    }));
  }

  async persevere(job) {
    for (let failures = 0, refusals = 0; isOpen(job);) {
      const before = job.offset;
      const error = await this.send(job).catch(error => error);
      if (this.signal.aborted) return;
      if (!error) break;
      if (job.offset > before) failures = refusals = 0;
      if (error.status === 404) Object.assign(job, { url: null, offset: 0 });
      const mayPass = [404, 408, 409, 429].includes(error.status) || error.status >= 500;
      if (error instanceof Refusal && (!mayPass || ++refusals >= TRIES)) {
        job.problem = error.message;
      } else {
        this.piece = FIRST_PIECE;
        this.tell(0, error instanceof Refusal ? error.message : "the studio cannot be reached");
        await pause(Math.min(LONGEST_PAUSE_MS, 500 * 2 ** failures++));
      }
    }
    await keepJobs([job]);
    if (job.done) forget("files", [job]);
    this.tell(0);
  }

  async send(job) {
    const signal = this.signal;
    if (job.url) {
      job.offset = offsetOf(await ask(job, "HEAD", job.url, { signal }));
    } else {
      // Also what browsers make of a photo that lies in a cloud alone.
      if (job.size === 0) throw new Refusal("the file is empty");
      const about = `filename ${base64(job.name)},shoot ${base64(job.shoot)},modified ${base64(job.modified)}`;
      const headers = { "Upload-Length": job.size, "Upload-Metadata": about };
      job.url = (await ask(job, "POST", UPLOADS, { headers, signal })).headers.get("Location");
      await keepJobs([job]);
    }
    while (job.offset < job.size) {
      const body = await this.read(job), begun = Date.now();
      const headers = { "Upload-Offset": job.offset, "Content-Type": "application/offset+octet-stream" };
      try {
        job.offset = offsetOf(await ask(job, "PATCH", job.url, { headers, body, signal }));
      } catch (error) {
        this.shrink(body.size, error);
        if (error instanceof TooLarge && body.size > SMALLEST_PIECE) continue;
        throw error;
      }
      if (++this.arrivedInRow % PIECES_UNTIL_RETRY === 0) this.unbroken = Math.min(LARGEST_PIECE, 2 * this.unbroken);
      const fitting = Math.round(body.size * PIECE_MS / Math.max(1, Date.now() - begun));
      this.piece = Math.max(FIRST_PIECE, Math.min(LARGEST_PIECE, 2 * this.piece, fitting));
      this.tell(body.size);
    }
    job.done = true;
  }

  // A proxy that finds a piece too large may close the connection before the browser has read its 413.
  shrink(bytes, error) {
    const half = Math.max(SMALLEST_PIECE, Math.floor(bytes / 2));
    if (error instanceof TooLarge) this.allowed = Math.min(this.allowed, half);
    else if (!(error instanceof Refusal) && bytes >= FIRST_PIECE / 2) this.unbroken = Math.min(this.unbroken, half);
    this.arrivedInRow = 0;
  }

  // Read before it is sent, as `fetch` does not tell a file that is gone from a network that is.
  async read(job) {
    job.file ??= await kept("files", store => store.get(job.id));
    const piece = job.file?.slice(job.offset, job.offset + Math.min(this.piece, this.allowed, this.unbroken));
    const bytes = await piece?.arrayBuffer().catch(() => {});
    if (!bytes?.byteLength) throw new Refusal("the browser can no longer read it. Choose it again");
    return piece;
  }
}

function offsetOf(answer) {
  const offset = parseInt(answer.headers.get("Upload-Offset"), 10);
  if (Number.isNaN(offset)) throw new Error("somebody else answered");
  return offset;
}
