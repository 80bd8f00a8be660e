// Menus, dialogs, toasts and keyboard shortcuts.

import { icon, make } from "./dom.js";

const TOAST_MILLISECONDS = 10_000;

/** @param {string} label @param {() => void} onclick @param {string} [style] such as "primary" or "danger" */
export const button = (label, onclick, style) => make("button", { type: "button", class: style, onclick }, label);

/**
 * A button that explains its effect in a dialog, and acts when the user confirms it.
 * @param {string} verb @param {string} effect @param {unknown[]} fields @param {() => void} onsubmit
 * @param {string} [style] "danger" for a destructive action
 */
export function withDialog(verb, effect, fields, onsubmit, style = "") {
  function open() {
    const cancel = button("Cancel", () => dialog.close());
    const buttons = make("div", { class: "buttons" }, cancel, make("button", { class: `primary ${style}` }, verb));
    const form = make("form", { method: "dialog", onsubmit }, make("h2", {}, verb), make("p", {}, effect), fields, buttons);
    const dialog = make("dialog", { class: "card", "aria-label": verb, onclose: () => dialog.remove() }, form);
    document.body.append(dialog);
    dialog.showModal();
  }
  return button(verb, open, style);
}

/**
 * The "More" menu. It closes after a choice, with Escape, and with a click or the focus elsewhere.
 * @param {() => unknown[]} items makes the buttons each time that it opens
 */
export function menu(items) {
  const list = make("div", { class: "card" });
  const onclick = () => list.replaceChildren(...items().filter(Boolean));
  const summary = make("summary", { "aria-label": "More", title: "More", onclick }, icon("more"));
  // This runs before the item's own listener, so a dialog returns the focus to the menu's button.
  list.addEventListener("click", () => closeMenu()?.focus(), { capture: true });
  const ontoggle = () => details.open && list.scrollIntoView({ block: "nearest" });
  const details = make("details", { class: "menu", ontoggle }, summary, list);
  return details;
}

/** Closes the open menu, and returns its button. */
function closeMenu() {
  const open = document.querySelector(".menu[open]");
  open?.removeAttribute("open");
  return open?.querySelector("summary");
}

/** @param {Event} event */
function closeMenuIfOutside({ target }) {
  if (!(target instanceof Element) || target.closest(".menu[open]")) return;
  closeMenu();
}

let toastTimer = 0;

/**
 * Confirms an action for some seconds, and for as long as the pointer or the focus is on the message.
 * @param {string} text @param {() => void} [undo]
 */
export function toast(text, undo) {
  const box = /** @type {HTMLElement} */ (document.getElementById("toast"));
  function close() {
    clearInterval(toastTimer);
    if (box.matches(":focus-within")) document.getElementById("main")?.focus({ preventScroll: true });
    box.replaceChildren();
  }
  function onUndo() {
    undo?.();
    close();
  }
  close();
  box.append(make("span", {}, text), undo ? button("Undo", onUndo) : "");
  toastTimer = setInterval(() => box.matches(":hover, :focus-within") || close(), TOAST_MILLISECONDS);
}

/** @param {number} step 1 for the next post, -1 for the previous one */
function focusPost(step) {
  const posts = [...document.querySelectorAll("article")].filter((post) => post.offsetParent && post.hasAttribute("tabindex"));
  const place = posts.findIndex((post) => post.contains(document.activeElement));
  const next = place < 0 ? posts.find((post) => post.getBoundingClientRect().bottom > 0) : posts[place + step];
  next?.focus();
}

addEventListener("pointerdown", closeMenuIfOutside);
addEventListener("keyup", (event) => event.key === "Tab" && closeMenuIfOutside(event));
addEventListener("keydown", ({ key, target, ctrlKey, metaKey, altKey }) => {
  if (key === "Escape") closeMenu()?.focus();
  if (ctrlKey || metaKey || altKey || (target instanceof Element && target.closest("input, textarea, select, dialog, .menu[open]"))) return;
  if (key === "j" || key === "k") focusPost(key === "j" ? 1 : -1);
});
