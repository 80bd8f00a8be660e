// Light colours, dark colours, or the system's setting. The browser stores the choice.

import { byId, icon } from "./dom.js";

const choices = ["system", "light", "dark"];
const icons = { system: "system", light: "sun", dark: "moon" };
const key = "streamsocial-theme";

/** Calls `changed` after the colours have changed, so that canvases can be redrawn. */
export function startTheme(changed) {
  const button = byId("theme");
  let choice = choices.includes(stored()) ? stored() : "system";
  const apply = () => {
    if (choice === "system") delete document.documentElement.dataset.theme;
    else document.documentElement.dataset.theme = choice;
    button.replaceChildren(icon(icons[choice]));
    button.setAttribute("aria-label", `Colours: ${choice}. Change`);
    button.title = `Colours: ${choice}`;
    changed();
  };
  button.addEventListener("click", () => {
    choice = choices[(choices.indexOf(choice) + 1) % choices.length];
    try {
      localStorage.setItem(key, choice);
    } catch {
      // The browser stores nothing, so the choice lasts only until the page is closed.
    }
    apply();
  });
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", changed);
  apply();
}

function stored() {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

const names = [
  "surface", "sunken", "line", "line-strong", "text", "muted", "accent", "good", "warn", "bad", "idle", "focus",
  "verdict-healthy", "verdict-degraded", "verdict-unavailable", "verdict-unknown",
  "chart-in", "chart-out", "chart-p50", "chart-p99", "chart-max", "chart-error", "chart-lag", "chart-grid",
  "role-leader", "role-follower", "role-observer", "role-offline",
];

// Registered as colours, so that reading them returns the result of light-dark().
for (const name of names) {
  CSS.registerProperty({ name: `--${name}`, syntax: "<color>", inherits: true, initialValue: "#808080" });
}

/** The current colours by name, for canvases. */
export function colours() {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(names.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
}

/** How much larger than usual the page's type is (on a wall screen), so that canvases grow with it. */
export const rootScale = () => parseFloat(getComputedStyle(document.documentElement).fontSize) / 16 || 1;
