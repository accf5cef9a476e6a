// Goes on sending when the page is closed, for as long as the browser lets a background sync run.

// Browsers end a sync after three minutes.
const SYNC_MS = 160000;

async function goOn() {
  const end = new AbortController(), signal = end.signal;
  const timer = setTimeout(() => end.abort(), SYNC_MS);
  // A page that sends holds the lock, and one that is opened takes it away.
  const send = async () => new Sender(await keptJobs(), signal, () => {}).run();
  await navigator.locks.request(LOCK, { signal }, send).catch(() => end.abort());
  clearTimeout(timer);
  // Without an open page this is refused, and a sync that fails is tried again later.
  if ((await keptJobs()).some(isOpen)) await registration.sync.register(LOCK);
}

addEventListener("install", () => skipWaiting());
addEventListener("sync", event => event.waitUntil(goOn()));
