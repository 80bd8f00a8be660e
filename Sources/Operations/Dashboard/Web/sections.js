// Sections can be collapsed to their heading and its summary.

import { element } from "./dom.js";

/** @param {Element} section @param {boolean} isOpen */
function setOpen(section, isOpen) {
  section.classList.toggle("collapsed", !isOpen);
  section.querySelector("h2 button")?.setAttribute("aria-expanded", String(isOpen));
}

/**
 * Expands the section around an element.
 * @param {Element | null} target
 */
export function reveal(target) {
  const section = target?.closest("main > .card");
  if (section) setOpen(section, true);
}

/** On a phone, only "What to do" starts expanded. */
export function startSections() {
  const isPhone = matchMedia("(max-width: 560px)").matches;
  for (const section of document.querySelectorAll("main > .card")) {
    const heading = section.querySelector("h2");
    const onclick = () => setOpen(section, section.classList.contains("collapsed"));
    const chevron = element("i", { class: "chevron", "aria-hidden": "true" });
    heading?.prepend(element("button", { type: "button", onclick }, chevron, heading.firstChild));
    setOpen(section, !isPhone || section.id === "remedy" || location.hash === `#${section.id}`);
  }
  for (const link of document.querySelectorAll("a")) {
    link.addEventListener("click", () => reveal(document.getElementById(link.hash.slice(1))));
  }
}
