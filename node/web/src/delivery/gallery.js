// Opens a link with the secret behind its #, and turns pages by swipes. All of it can be done without.
(() => {
  const door = document.getElementById("door");
  const open = () => {
    if (!door || !location.hash) return;
    door.elements.link.value = location.hash;
    door.hidden = true;
    door.submit();
  };
  open();
  addEventListener("hashchange", open);

  const picture = document.querySelector(".enlarged figure");
  if (!picture) return;
  const go = (way) => document.querySelector(way)?.click();
  addEventListener("keydown", ({ key }) => key === "Escape" && go("#all"));

  const SWIPE_PIXELS = 60;
  let start = null;
  picture.addEventListener("touchstart", ({ touches }) => {
    // Two fingers zoom, and then one moves the picture. On a film, one finger seeks.
    start = !picture.querySelector("video") && touches.length === 1 && visualViewport.scale < 1.05 ? [touches[0].clientX, touches[0].clientY] : null;
  }, { passive: true });
  picture.addEventListener("touchend", ({ changedTouches }) => {
    if (!start) return;
    const right = changedTouches[0].clientX - start[0], down = changedTouches[0].clientY - start[1];
    if (Math.abs(right) > Math.max(SWIPE_PIXELS, 2 * Math.abs(down))) go(right > 0 ? "[rel=prev]" : "[rel=next]");
  });
})();
