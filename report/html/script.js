
const all = (selector, within = document) => [...within.querySelectorAll(selector)];

for (const fix of all(".fix pre:not(.edits)")) {
  const button = document.createElement("button");
  button.type = "button";
  button.textContent = "Copy";
  button.addEventListener("click", () => {
    // Pages that came over plain HTTP have no navigator.clipboard.
    getSelection().selectAllChildren(fix);
    button.textContent = document.execCommand("copy") ? "Copied" : "Selected";
  });
  const frame = document.createElement("div");
  frame.className = "frame";
  fix.replaceWith(frame);
  frame.append(button, fix);
}

const filter = document.getElementById("filter");
filter.addEventListener("input", () => {
  const words = filter.value.toLowerCase().split(" ");
  const items = all("article, .subject > ul > li");
  for (const item of items) {
    const text = item.textContent.toLowerCase();
    item.hidden = !words.every((word) => text.includes(word));
  }
  for (const group of all("section:has(article), .subject")) {
    group.hidden = !group.querySelector("article:not([hidden]), .subject > ul > li:not([hidden])");
  }
  for (const overview of all("#platform, #facts")) overview.hidden = filter.value !== "";
  for (const checks of all("#all-checks > details")) checks.open ||= filter.value !== "";
  const left = all("article:not([hidden])").length;
  document.getElementById("found").textContent = filter.value ? `${left} of ${all("article").length}` : "";
});

// A link leads to its target, also where that is folded or filtered out.
function reveal(hash) {
  filter.value = "";
  filter.dispatchEvent(new Event("input"));
  const fold = document.getElementById(hash.slice(1))?.closest("article, section")?.querySelector(":scope > details");
  if (fold) fold.open = true;
}
for (const link of all('a[href^="#"]')) link.addEventListener("click", () => reveal(link.hash));
if (location.hash) reveal(location.hash);

const unfold = document.getElementById("unfold");
unfold.addEventListener("click", () => {
  const open = unfold.textContent === "Open all";
  for (const details of all("details")) details.open = open;
  unfold.textContent = open ? "Close all" : "Open all";
});

document.getElementById("tools").hidden = false;
