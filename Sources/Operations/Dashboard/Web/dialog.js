// The dialog that asks for confirmation. Only its button confirms; closing it in any other way means no.

import { byId, element } from "./dom.js";

/** Resolves to `true` if the user confirms. `danger` colours the button. `fields` are form elements to fill in. */
export function confirm({ title, text, button, danger = false, fields = [] }) {
  const dialog = byId("dialog");
  return new Promise((resolve) => {
    const form = element("form", { method: "dialog" },
      element("h2", { id: "dialog-title", text: title }),
      element("p", { id: "dialog-text", text }),
      ...fields,
      element("div", { class: "dialog-buttons" },
        element("button", { value: "no", formnovalidate: true, autofocus: fields.length === 0, text: "Cancel" }),
        element("button", { value: "yes", class: danger ? "primary danger" : "primary", text: button })));
    dialog.replaceChildren(form);
    dialog.returnValue = "no";
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), { once: true });
    dialog.showModal();
    if (fields.length) fields[0].querySelector("input, select, textarea").focus();
  });
}
