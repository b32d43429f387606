// SPDX-License-Identifier: Apache-2.0
// Single sign-on: leaves for the provider's login page, and completes the login when the browser returns.
import { call, SESSION } from "./api.js";
import { h } from "./preact.js";
import { HAS_SIGN_ON } from "./settings.js";

const PENDING = "varve.pending";
const LOGGED_OUT = "varve.loggedOut";

// A node whose single sign-on was turned off would refuse every call that has the key of an old session.
if (!HAS_SIGN_ON) localStorage.removeItem(SESSION);

/** The node may wait for the provider's keys, and then for its tokens. */
const TIMEOUT_MILLIS = 25_000;

async function start() {
  // Without a prompt, the provider would silently log in the person who has just logged out.
  const prompt = localStorage.getItem(LOGGED_OUT) !== null;
  const { url, state } = await call("StartSignOn", { prompt }, null, TIMEOUT_MILLIS);
  sessionStorage.setItem(PENDING, JSON.stringify({ state, page: location.hash }));
  location.assign(url);
}

async function finish() {
  const answer = new URLSearchParams(location.search);
  if (!HAS_SIGN_ON || !answer.has("state")) return;
  const { state, page = "" } = JSON.parse(sessionStorage.getItem(PENDING)) ?? {};
  sessionStorage.removeItem(PENDING);
  history.replaceState(null, "", location.pathname + page);
  // A link from elsewhere must neither log a user in or out nor put its own text on this page.
  if (answer.get("state") !== state) return;
  if (answer.has("error")) {
    throw new Error(`The provider has refused the login: ${answer.get("error_description") ?? answer.get("error")}`);
  }
  const { key } = await call("FinishSignOn", { state, code: answer.get("code") }, null, TIMEOUT_MILLIS);
  localStorage.setItem(SESSION, key);
  localStorage.removeItem(LOGGED_OUT);
}

/** Why the login from which the browser has just returned has failed, if it has. */
export const signOnFailure = await finish().catch((error) => error);

export function signOnButton(onFailure) {
  const onClick = () => start().catch(onFailure);
  return HAS_SIGN_ON && h("p", null, h("button", { type: "button", onClick }, "Log in with single sign-on"));
}

/** If the node cannot be told, the session is still useless once the page has forgotten its key. */
export async function endSignOn() {
  if (localStorage.getItem(SESSION) === null) return;
  localStorage.setItem(LOGGED_OUT, "");
  await call("EndSignOn").catch(() => {});
}
