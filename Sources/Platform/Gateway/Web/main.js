import { askIfExists, Problem, query } from "./api.js";
import { confirmPost, loadDraft, showAudience, showUnsent } from "./composer.js";
import { make, say, tellTimes } from "./dom.js";
import { become, me } from "./me.js";
import { moderation } from "./moderation.js";
import { pathOf, remember } from "./names.js";
import { drain, outbox } from "./outbox.js";
import * as pages from "./pages.js";
import { likes, people, suggested, user } from "./people.js";
import { learnRole, role } from "./reasons.js";
import { welcome } from "./welcome.js";

const element = (id) => document.getElementById(id);
const [view, beside, composer, trouble] = ["view", "beside", "composer", "trouble"].map(element);

// MARK: the page

let page;
let others = [];
/** What an empty home page shows instead. */
let discovery;
let greeting;
let isRoleKnown = false;

function open() {
  document.querySelector("dialog")?.close();
  const [path, search] = location.hash.slice(2).split("?");
  const [name, ...rest] = path.split("/");
  const make = Object.hasOwn(routes, name) ? routes[name] : pages.home;
  page = make(rest.map(decoded), new URLSearchParams(search));
  page.failed = complain;
  document.title = `${page.title} · StreamSocial`;
  composer.hidden = !page.composer;
  greeting = page.composer && welcome(open);
  element("welcome").replaceChildren(greeting?.element ?? "");
  showAudience(undefined);
  showUnsent();
  view.replaceChildren(...page.elements);
  discovery = null;
  element("discover").replaceChildren();
  element("mine").href = `#/user/${pathOf(me())}`;
  for (const link of document.querySelectorAll("nav a")) {
    if (link.getAttribute("href") === `#/${path}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  others = [pages.trends(), suggested()].filter((other) => other.title !== page.title);
  beside.replaceChildren(...others.flatMap((other) => other.elements));
  scrollTo(0, 0);
  refresh();
}

const routes = { "for-you": pages.forYou, saved: pages.saved, search: pages.search, trends: pages.trends, inbox: pages.inbox, people, post: pages.post, likes, user, moderation };

/** A part of the address, which can be any text. */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Opens the page as this user. */
function actAs(user) {
  become(user);
  loadDraft();
  element("me").value = user;
  listen();
  open();
}

// MARK: reading

/** The page whose data is being loaded. */
let reading = null;
/** The position of an event that the next load must include, or "" for any. Null if nothing has changed. */
let wanted = null;
/** How long the last load took, in milliseconds. */
let duration = 0;
let retry;

/** Reloads the page's data, one request at a time. `after` is the position of an event that the data must include. */
async function refresh(after = "") {
  wanted = after || wanted || "";
  // If the user has opened another page, it does not wait for the old one.
  if (reading === page) return;
  const [mine, beyond] = [page, others];
  reading = mine;
  while (reading === mine && wanted !== null) {
    const [place, begun] = [wanted, performance.now()];
    wanted = null;
    try {
      if (!isRoleKnown) {
        await learnRole();
        if (reading !== mine) return;
        isRoleKnown = true;
        if (role.user && role.user !== me()) return actAs(role.user);
        listen();
      }
      element("moderate").hidden = !role.isModerator;
      element("who").hidden = Boolean(role.user);
      element("dashboard").hidden = !role.dashboard;
      element("dashboard").href = role.dashboard;
      await Promise.all([mine.refresh(place), mine.composer && showAuthor(mine, place)]);
      if (reading === mine) await discover(mine.composer && mine.count() === 0);
      showUnread(await pages.unread(place));
      for (const other of beyond) if (reading === mine && beside.offsetParent) await other.refresh();
    } catch (problem) {
      if (reading !== mine) return;
      // The token belongs to this user.
      if (problem.user) return actAs(problem.user);
      complain(problem);
      // Only one retry may wait. Otherwise there would be more and more of them during an outage.
      clearTimeout(retry);
      retry = setTimeout(refresh, 1000 * (problem.wait || 2) * (1 + Math.random() / 2));
      wanted ??= place;
      break;
    }
    if (reading === mine) complain(null);
    duration = performance.now() - begun;
  }
  if (reading === mine) reading = null;
}

/** Adapts the top of the home page to the user's own profile. */
async function showAuthor(home, after) {
  const profile = (await askIfExists(query(`users/${pathOf(me())}`, { as: me(), after })))?.user;
  if (page !== home) return;
  if (profile) remember([profile]);
  composer.hidden = !profile || Boolean(profile.suspended);
  if (composer.hidden) {
    const words = profile ? "Your account is suspended, so you cannot post. Your inbox has the details." : "This account does not exist.";
    return element("welcome").replaceChildren(make("p", { class: "waiting" }, words));
  }
  if (!greeting.element.isConnected) element("welcome").replaceChildren(greeting.element);
  showAudience(profile);
  await greeting.refresh(profile);
}

/** On a narrow screen, it also has the trends and people from the side. */
async function discover(isNeeded) {
  if (!isNeeded) {
    discovery = null;
    return element("discover").replaceChildren();
  }
  if (!discovery) {
    discovery = [...(beside.offsetParent ? [] : [pages.trends(), suggested()]), pages.forYou()];
    element("discover").replaceChildren(...discovery.flatMap((part) => part.elements));
  }
  await Promise.all(discovery.map((part) => part.refresh()));
}

function showUnread({ unread: number, more }) {
  element("unread").hidden = number === 0;
  element("unread").textContent = more || number > 99 ? `${Math.min(number, 99)}+` : number;
  element("unread").parentElement.setAttribute("aria-label", number ? `Inbox, ${element("unread").textContent} unread` : "Inbox");
}

// MARK: errors

const problems = { acting: null, sending: null, reading: null };
let explained;

function complain(problem, of = "reading") {
  problems[of] = problem;
  const now = problems.acting ?? problems.sending ?? problems.reading;
  let words = now?.message ?? "";
  if (now?.status === 401) words = "This page needs a token. Open it once with ?token=… in its address.";
  else if (now && now === problems.sending) words = "Your actions cannot be sent now. They are saved here, and will be sent as soon as possible.";
  if (trouble.textContent !== words) trouble.textContent = words;
}

/** Shows for a while why a click had no effect. */
function explain(problem) {
  if (!(problem instanceof Problem)) return;
  complain(problem, "acting");
  clearTimeout(explained);
  explained = setTimeout(complain, 10_000, null, "acting");
}

addEventListener("error", ({ error }) => explain(error));
addEventListener("unhandledrejection", ({ reason }) => explain(reason));

// MARK: writing

outbox.addEventListener("sending", ({ detail }) => complain(detail, "sending"));
outbox.addEventListener("refused", ({ detail: { event, problem } }) => {
  if (event.text) element("waiting").scrollIntoView({ block: "nearest" });
  else explain(problem);
  // The page has offered something that is no longer possible. A view or a read mark comes from a load itself.
  if (event.type !== "view" && event.type !== "mark_read") refresh();
});
outbox.addEventListener("kept", ({ detail: { event, kept } }) => {
  if (event.type === "post") confirmPost(kept.at);
  refresh(kept.at);
});

// MARK: live events

let stream;
let pause;
let newest;
let reopening;

function listen() {
  clearTimeout(reopening);
  stream?.close();
  // A browser opens only six connections to a server for all its tabs, so hidden ones must not keep theirs.
  if (document.hidden) return;
  stream = new EventSource(`v1/stream?home=${pathOf(me())}`);
  // An event is only a signal to reload the data. The stream may be ahead of the results, so the load waits for it.
  stream.onmessage = ({ data }) => {
    newest = JSON.parse(data).at;
    // A slow gateway is asked less often.
    pause ??= setTimeout(() => {
      pause = null;
      refresh(newest);
    }, Math.min(3000, Math.max(300, 5 * duration)));
  };
  // After an error response, the browser does not connect again by itself.
  stream.onerror = ({ target }) => {
    if (target === stream && target.readyState === EventSource.CLOSED) {
      reopening = setTimeout(listen, 10_000 * (1 + Math.random() / 2));
    }
  };
}

element("me").value = me();
element("who").addEventListener("submit", (event) => event.preventDefault());
element("me").addEventListener("change", ({ target }) => {
  if (target.reportValidity()) actAs(target.value.trim());
});

// Otherwise, the link would change the address and open another page.
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  element("main").focus();
});
element("rest").addEventListener("click", ({ currentTarget }) => currentTarget.togglePopover(false));
addEventListener("hashchange", () => {
  open();
  say(page.title);
  // If the clicked link has disappeared, the focus is lost.
  if (document.activeElement === document.body) element("main").focus({ preventScroll: true });
});
document.addEventListener("visibilitychange", () => {
  if (document.hidden || stream?.readyState !== EventSource.OPEN) listen();
  if (!document.hidden) refresh();
});
setInterval(() => {
  if (document.hidden) return;
  tellTimes();
  refresh();
}, 15_000);
open();
drain();
