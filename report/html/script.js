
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
  for (const overview of all("#platform")) overview.hidden = filter.value !== "";
  const left = all("article:not([hidden])").length;
  document.getElementById("found").textContent = filter.value ? `${left} of ${all("article").length}` : "";
});

// A link leads to its entry, also where that is folded or filtered out.
for (const link of all('main a[href^="#"]')) {
  link.addEventListener("click", () => {
    filter.value = "";
    filter.dispatchEvent(new Event("input"));
    document.getElementById(link.hash.slice(1)).querySelector("details").open = true;
  });
}

const unfold = document.getElementById("unfold");
unfold.addEventListener("click", () => {
  const open = unfold.textContent === "Open all";
  for (const details of all("details")) details.open = open;
  unfold.textContent = open ? "Close all" : "Open all";
});

document.getElementById("tools").hidden = false;
