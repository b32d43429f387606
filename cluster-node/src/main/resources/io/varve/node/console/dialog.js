// SPDX-License-Identifier: Apache-2.0
// The dialog in which every action runs: its form, its preview, the confirmation by name, and the result.
import { call } from "./api.js";
import { count } from "./format.js";
import { failure, field, form, quiet, state } from "./parts.js";
import { Component, h } from "./preact.js";

/** The node gives up on an action a little earlier. */
const TIMEOUT_MILLIS = 25_000;
/** The node refuses a request of more than 2 MiB without reading it, which a browser reports as a lost connection. */
const REQUEST_BYTES = 2_000_000;

/** Returns the request, or throws if it is too large. */
export function sendable(what, request, remedy) {
  const { size } = new Blob([JSON.stringify(request)]);
  if (size <= REQUEST_BYTES) return request;
  throw new Error(
    `The ${what} has ${count(size)} bytes, and the console's limit is ${count(REQUEST_BYTES)}. ${remedy}`,
  );
}

/** Makes a call that changes something. It is never retried, because it may not be idempotent. */
export async function change(method, request) {
  try {
    return await call(method, request, null, TIMEOUT_MILLIS);
  } catch (error) {
    if (!error.status || error.reason === "ERROR_REASON_REQUEST_TIMED_OUT") error.outcome = "OUTCOME_INDETERMINATE";
    throw error;
  }
}

export const hinted = (control, hint) => h("div", null, control, h("p", { class: "quiet" }, hint));
export const columns = (...content) => h("div", { class: "columns" }, ...content);
export const warning = (text) => h("p", null, state("warn", text));
export const area = (label, attributes) =>
  h("label", null, label, h("textarea", { autocapitalize: "off", spellcheck: false, ...attributes }));
export const choice = (label, name, options) =>
  h(
    "label",
    null,
    label,
    h(
      "select",
      { name },
      options.map(([value, text]) => h("option", { value }, text)),
    ),
  );

/** A name may contain line breaks and invisible characters, which cannot be typed. */
const typeable = (name) =>
  name
    .normalize()
    .replace(/\s+/g, " ")
    .replace(/[\p{Cc}\p{Cf}]/gu, "")
    .trim();

/**
 * An action has a `title`, and all of its other members are optional:
 * - `load()` fetches the data for `fields(data, typed)`, which renders the form.
 * - `preview(typed, data, task)` returns a plan with `content`, `confirm` and `isBlocked`. An edit discards the plan.
 *   `previewVerb` labels its button.
 * - `confirm` is the name that the user must type.
 * - `run(typed, plan, task, data)` returns a `message`, and the address to go to `next`. `verb` labels its button.
 * - `staysOpen` keeps the form for another run.
 */
export class ActionDialog extends Component {
  state = { typed: {} };
  task = { isClosed: false, report: (progress) => this.setState({ progress }) };

  componentDidMount() {
    this.base.showModal();
    this.focus("input"); // In a low window, the browser would focus the scrolling area instead.
    const { load } = this.props.action;
    if (load) this.step(async () => this.setState({ data: await load() }, () => this.focus("input, select")));
  }

  componentWillUnmount() {
    this.task.isClosed = true;
  }

  focus(selector) {
    this.base?.querySelector(selector)?.focus();
  }

  async step(work) {
    if (this.isBusy) return;
    this.isBusy = true;
    this.setState({ progress: "Working…", error: null, message: null });
    try {
      await work();
    } catch (error) {
      if (this.task.isClosed) this.props.onResult({ error });
      else this.setState({ error });
    }
    this.isBusy = false;
    this.setState({ progress: null });
  }

  async submit(typed) {
    const { action, onResult } = this.props;
    const { data, plan, typed: edited } = this.state;
    if (action.preview && (!plan || plan.isBlocked)) {
      const planned = await action.preview(typed, data, this.task);
      if (edited === this.state.typed)
        this.setState({ plan: planned }, () => this.focus(planned.confirm ? "[name=confirmation]" : ".plan"));
      return;
    }
    const name = plan?.confirm ?? action.confirm;
    if (name && typeable(typed.confirmation) !== typeable(name)) {
      this.focus("[name=confirmation]");
      throw new Error(`The name does not match. Type "${typeable(name)}" to confirm.`);
    }
    const { message, next } = await action.run(typed, plan, this.task, data);
    if (this.task.isClosed) onResult({ message });
    else if (action.staysOpen) this.setState({ message });
    else {
      this.base.close();
      onResult({ message, next });
    }
  }

  render({ action, onClose }, { data, typed, plan, progress, error, message }) {
    const isLoaded = !action.load || data;
    const isPlanned = !action.preview || (plan && !plan.isBlocked);
    // Until the fields above it exist, the confirmation would have the focus, and get what is typed for them.
    const name = isLoaded && (plan?.confirm ?? action.confirm);
    const onInput = ({ target }) => {
      if (target.name !== "confirmation")
        this.setState({ typed: Object.fromEntries(new FormData(target.form)), plan: null, message: null });
    };
    const onKeyDown = (event) => {
      const isEdited = [...this.base.querySelectorAll("textarea")].some((one) => one.value !== one.defaultValue);
      if (event.key !== "Escape" || !isEdited || message) return;
      event.preventDefault();
      this.setState({ error: new Error("Escape does not discard your text. Choose Cancel to discard it.") });
    };
    return h(
      "dialog",
      { "aria-labelledby": "action-title", onClose, onKeyDown },
      form(
        { autocomplete: "off", onInput },
        (values) => this.step(() => this.submit(values)),
        h("h2", { id: "action-title" }, action.title),
        h(
          "div",
          { class: "fields" },
          isLoaded && action.fields(data, typed),
          plan && h("div", { class: "plan", tabindex: -1 }, h("h3", null, "Preview"), plan.content),
          name &&
            field(h("span", null, "Type ", h("code", null, typeable(name)), " to confirm"), { name: "confirmation" }),
        ),
        h(
          "div",
          { class: "outcome" },
          h("div", { role: "alert" }, error && actionFailure(error)),
          h("div", { role: "status" }, progress && quiet(progress), message && h("p", null, state("good", message))),
          h(
            "div",
            { class: "row" },
            isLoaded &&
              action.run &&
              h(
                "button",
                { type: "submit", class: name && "danger", "aria-disabled": Boolean(progress) },
                isPlanned ? action.verb : (action.previewVerb ?? "Preview"),
              ),
            h(
              "button",
              { type: "button", onClick: () => this.base.close() },
              action.run && !message && !progress ? "Cancel" : "Close",
            ),
          ),
        ),
      ),
    );
  }
}

export const actionFailure = (error) => [
  failure(error),
  error.outcome === "OUTCOME_INDETERMINATE" && warning("The action may have been applied. Check before you repeat it."),
];
