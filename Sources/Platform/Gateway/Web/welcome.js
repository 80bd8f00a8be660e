// The first visit in local development: it asks for a name, and offers sample users.

import { ask, askIfExists, Problem, query } from "./api.js";
import { make } from "./dom.js";
import { eventID } from "./ids.js";
import { me } from "./me.js";
import { pathOf } from "./names.js";
import { send } from "./outbox.js";
import { role } from "./reasons.js";
import { button, toast } from "./widgets.js";

/** Each sample user's name and post. Five people make a trend. */
const SAMPLES = {
  Library: "Open until nine tonight, and the reading room is warm. #weekend",
  Cinema: "Open-air screening on Saturday at dusk. Bring a blanket! #weekend",
  Museum: "The clock collection is back on the second floor. All 212 of them are ticking.",
  Garden: "The first tomatoes are ripe. Come and swap seedlings on Sunday. #weekend",
  Weather: "Rain until noon, then sunshine over the harbour for the whole #weekend",
  Bakery: "Rye bread is out of the oven, and cinnamon buns follow at ten. #weekend",
};

/** Their profiles and posts, and a few follows and reactions. The user follows half of them. */
function sampleEvents() {
  const posts = Object.entries(SAMPLES).map(([name, text]) => ({ id: eventID(), type: "post", user_id: `sample-${name.toLowerCase()}`, text }));
  const users = posts.map((post) => post.user_id);
  const postIDs = posts.map((post) => `${post.user_id}-${post.id}`);
  const others = Object.keys(SAMPLES).flatMap((name, place) => [
    { type: "profile", user_id: users[place], name: `Sample ${name}`, handle: `sample_${name.toLowerCase()}`, bio: "A sample user for local development." },
    { type: "follow", user_id: users[place], target_id: users.at(place - 3) },
    { type: "like", user_id: users[place], post_id: postIDs.at(place < 3 ? -1 : place - 1) },
  ]);
  const follows = users.slice(3).map((user) => ({ type: "follow", user_id: me(), target_id: user }));
  const reply = { type: "comment", user_id: users[0], post_id: postIDs.at(-1), text: "Please keep two buns for us!" };
  const follower = { type: "follow", user_id: users.at(-1), target_id: me() };
  return [...posts, ...others, ...follows, reply, follower].map((event) => ({ id: eventID(), ...event }));
}

/**
 * Writes the events, and waits until the timeline has them.
 * @param {object[]} events
 */
async function write(events) {
  /** @type {{ at: string, error?: object }[]} */
  const results = await ask("events", events);
  const error = results.find((result) => result.error)?.error;
  if (error) throw new Problem(207, error);
  const ends = new Map(results.map(({ at }) => [at.split("@")[0], at]));
  for (const after of ends.values()) await ask(query(`users/${pathOf(me())}/timeline`, { after, limit: 1 }));
}

/** @param {() => void} reload */
function sampleOffer(reload) {
  // A second click after a failure sends the same ids, so nothing is added twice.
  const events = sampleEvents();
  const add = button("Add sample users", async () => {
    add.disabled = true;
    await write(events).finally(() => (add.disabled = false));
    toast("Added six sample users. You follow three of them.");
    reload();
  });
  return make("div", { class: "step" }, make("p", {}, "Fill your timeline with six sample users and their posts."), add);
}

/** The unsaved name of each user, because the card is rebuilt with its page. */
const typedNames = new Map();

function nameForm() {
  const name = make("input", { dir: "auto", maxlength: 40, pattern: ".*\\S.*", autocomplete: "name", required: true });
  name.value = typedNames.get(me()) ?? "";
  name.addEventListener("input", () => typedNames.set(me(), name.value));
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    send({ type: "profile", user_id: me(), name: name.value.trim() });
    document.getElementById("text")?.focus();
  }
  return make("form", { class: "step", onsubmit }, make("label", {}, "What is your name?", name), make("button", { class: "primary" }, "Save name"));
}

/**
 * The card above the composer. `refresh` takes the user's profile.
 * @param {() => void} reload opens the page again
 */
export function welcome(reload) {
  const name = nameForm();
  const samples = sampleOffer(reload);
  const dashboard = make("a", { target: "_blank" }, "dashboard");
  const watch = make("span", {}, " The ", dashboard, " shows the cluster behind this page.");
  const hint = make("p", { class: "hint" }, "For a busy network, run ", make("code", {}, "streamsocial traffic --force"), ".", watch);
  function dismiss() {
    localStorage.setItem("welcomed", "yes");
    element.hidden = true;
  }
  const head = make("div", { class: "step" }, make("h2", {}, "Welcome to StreamSocial"), button("Skip", dismiss, "plain"));
  const element = make("section", { class: "card welcome", hidden: true }, head, name, samples, hint);

  /** @param {{ name?: string, following: number } | undefined} profile */
  async function refresh(profile) {
    if (!role.isLocal || !profile || localStorage.getItem("welcomed")) return;
    name.hidden = Boolean(profile.name);
    samples.hidden ||= (await askIfExists("users/sample-bakery"))?.user.posts !== 0;
    dashboard.href = role.dashboard;
    watch.hidden = !role.dashboard;
    element.hidden = name.hidden && (samples.hidden || profile.following > 0);
  }
  return { element, refresh };
}
