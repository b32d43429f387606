// SPDX-License-Identifier: Apache-2.0
// The tab of a topic's records: a search or a live tail. The address holds the query, so that it can be shared.
import { button, checkbox, menu, plural, withoutBlanks } from "./controls.js";
import { warning } from "./dialog.js";
import { DownloadAll, jsonLines, save } from "./download.js";
import { bytes, count } from "./format.js";
import { address, failure, field, form, quiet, state } from "./parts.js";
import { Component, h } from "./preact.js";
import { RecordTable } from "./record.js";
import { PAGE_SIZES, Search } from "./search.js";
import { Tail } from "./tail.js";

const SHOWN_ERRORS = 5;
const MORE_FILTERS = ["key", "until", "headerContains", "partition", "matchCase", "uncommitted", "stored"];
const STARTS = { newest: "the newest", oldest: "the oldest", offset: "an offset", time: "a time" };

function alerts(errors) {
  const distinct = new Map(errors.map((error) => [error.message, error]));
  return h("div", { role: "alert" }, [...distinct.values()].slice(0, SHOWN_ERRORS).map(failure));
}

const scanned = (reader) => `Scanned ${plural(reader.scannedRecords, "record")} (${bytes(reader.scannedBytes)})`;

const downloadShown = (topic, records) =>
  records.length > 0 && button("Download shown", () => save(`${topic}.jsonl`, jsonLines(records)));

/** The search that the user has left last. The entry in the browser's history has its `id`, so that Back returns to it. */
let left = null;

export function forgetSearch() {
  left = null;
}

class SearchResults extends Component {
  /** `back` is the number of pages by which the user has gone back. */
  state = { records: [], isBusy: true, back: 0 };

  componentDidMount() {
    if (left && left.id === history.state?.search) {
      const { id, search, back, top } = left;
      Object.assign(this, { id, search });
      this.setState({ records: search.found, isBusy: false, back }, () => scrollTo({ top }));
      return;
    }
    this.id = Math.random();
    history.replaceState({ search: this.id }, "");
    this.next();
  }

  componentWillUnmount() {
    this.run?.abort();
    left = this.search &&
      !this.state.isBusy && { id: this.id, search: this.search, back: this.state.back, top: scrollY };
  }

  async next() {
    this.run = new AbortController();
    const { signal } = this.run;
    this.setState({ isBusy: true, error: null });
    try {
      this.search ??= await Search.open(this.props.query, signal);
      this.setState({ records: await this.search.page((records) => this.setState({ records }), signal) });
    } catch (error) {
      if (!signal.aborted) this.setState({ error });
    }
    this.setState({ isBusy: false });
  }

  render({ query }, { records: newest, isBusy, error, back }) {
    const { search } = this;
    const records = back > 0 ? search.earlier.at(-back).records : newest;
    const forward = () => (back > 0 ? this.setState({ back: back - 1 }) : this.next());
    const errors = [error, search?.setback, ...(search?.errors ?? [])].filter(Boolean);
    const hasMore = back > 0 || (search?.hasMore ?? true);
    const found = records.length > 0 ? plural(records.length, "record") : "No records";
    const ending = errors.length > 0 ? "some partitions could not be read" : "no more results";
    return [
      alerts(errors),
      !error &&
        h(
          "div",
          { class: "row" },
          hasMore && button(isBusy ? "Stop" : "Continue", () => (isBusy ? this.run.abort() : forward())),
          !isBusy && back < search?.earlier.length && button("Previous page", () => this.setState({ back: back + 1 })),
          h(
            "span",
            { role: "status" },
            isBusy ? "Searching…" : `${found}; ${hasMore ? "the search can continue" : ending}.`,
          ),
          search?.reader.isFiltered && quiet(`${scanned(search.reader)}; ${plural(search.left, "offset")} left.`),
          h(
            "span",
            { class: "tools downloads" },
            downloadShown(query.topic, records),
            (hasMore || records.length > 0) && h(DownloadAll, { query, bounds: search?.bounds }),
          ),
        ),
      h(RecordTable, { records, query }),
    ];
  }
}

class LiveResults extends Component {
  onPauseUpdates = (event) => (event.detail ? this.pause() : this.resume());

  componentDidMount() {
    addEventListener("pauseupdates", this.onPauseUpdates);
    this.resume();
  }

  componentWillUnmount() {
    removeEventListener("pauseupdates", this.onPauseUpdates);
    this.run.abort();
  }

  async resume() {
    this.run?.abort();
    this.run = new AbortController();
    this.setState({ isPaused: false, error: null });
    try {
      this.tail ??= new Tail(this.props.query);
      await this.tail.follow(() => this.forceUpdate(), this.run.signal);
    } catch (error) {
      this.setState({ isPaused: true, error });
    }
  }

  pause() {
    this.run.abort();
    this.setState({ isPaused: true });
  }

  status() {
    if (this.state.isPaused) return state("warn", "Paused");
    if (this.tail?.errors.length > 0) return state("warn", "Retrying");
    return this.tail?.hasStarted ? state("good", "Live") : "Starting…";
  }

  render({ query }, { isPaused, error }) {
    const { records = [], errors = [], warnings = [], received = 0, skipped, reader } = this.tail ?? {};
    const pause = () => this.pause();
    const remedy = reader?.isFiltered
      ? "They were not searched; Search covers them."
      : "Add a filter, or use Search to see them.";
    return [
      alerts(error ? [error] : errors),
      h(
        "div",
        { class: "row tail" },
        button(isPaused ? "Resume" : "Pause", isPaused ? () => this.resume() : pause),
        h("span", { role: "status" }, this.status()),
        h("span", { class: "tools downloads" }, downloadShown(query.topic, records)),
      ),
      h(
        "p",
        { class: "tail-counts" },
        received > 0 ? `Received ${plural(received, "record")}` : "No new records yet",
        received > records.length ? `; showing the newest ${count(records.length)}. ` : ". ",
        reader?.isFiltered && `${scanned(reader)}. `,
        skipped > 0 && state("warn", `Skipped ${plural(skipped, "offset")} to keep up. ${remedy}`),
      ),
      h("div", { role: "status" }, [...warnings].map(warning)),
      // A record that the user turns to must not move away.
      h(RecordTable, { records, query, onVisit: pause }),
    ];
  }
}

class Records extends Component {
  state = { query: this.props.query, from: this.props.query.from, runs: 0 };

  /** A search from the newest record shows the one that the user has just produced. */
  onProduced = () => {
    const { live, from = "newest" } = this.state.query;
    if (live || from !== "newest") return;
    history.replaceState(null, "");
    this.setState({ runs: this.state.runs + 1 });
  };

  componentDidMount() {
    addEventListener("produced", this.onProduced);
  }

  componentWillUnmount() {
    removeEventListener("produced", this.onProduced);
  }

  start(typed) {
    const query = { topic: this.props.query.topic, ...withoutBlanks(typed) };
    history.replaceState(null, "", address("records", query));
    this.setState({ query, runs: this.state.runs + 1 });
  }

  searchForm(initial, from) {
    const text = (label, name, attributes) =>
      field(label, { name, key: label, defaultValue: initial[name], ...attributes });
    const follow = (event) => this.start({ ...Object.fromEntries(new FormData(event.target.form)), live: "on" });
    // Enter in a field applies the filters to a running tail instead of ending it.
    const onKeyDown = (event) => {
      if (!this.state.query.live || event.key !== "Enter" || event.isComposing || !event.target.matches("input"))
        return;
      event.preventDefault();
      follow(event);
    };
    return form(
      { class: "card record-search", role: "search", onKeyDown },
      (typed) => this.start(typed),
      h(
        "div",
        { class: "filters" },
        text("Value contains", "valueContains"),
        text("Key contains", "keyContains"),
        menu("From", "from", initial, Object.entries(STARTS), (event) => this.setState({ from: event.target.value })),
        from === "offset" && text("Offset", "at", { inputmode: "numeric" }),
        from === "time" && text("Time (UTC)", "at", { placeholder: "2026-01-31 12:00, or -15m" }),
        h("span", { class: "row" }, h("button", { type: "submit" }, "Search"), button("Live tail", follow)),
      ),
      h(
        "details",
        { open: MORE_FILTERS.some((name) => initial[name]) },
        h("summary", null, "More filters"),
        h(
          "div",
          { class: "filters" },
          text("Key equals", "key"),
          text("Header contains", "headerContains", { placeholder: "name=value" }),
          text("Until (UTC)", "until", { placeholder: "the end" }),
          text("Partition", "partition", { placeholder: "all", inputmode: "numeric" }),
          menu(
            "Records per page",
            "limit",
            initial,
            PAGE_SIZES.map((size) => [size, size]),
          ),
          h(
            "span",
            { class: "row" },
            checkbox("Match case", "matchCase", initial),
            checkbox("Read uncommitted", "uncommitted", initial),
            checkbox("Stored bytes only", "stored", initial),
          ),
        ),
      ),
    );
  }

  render(props, { query, from, runs }) {
    return [this.searchForm(props.query, from), h(query.live ? LiveResults : SearchResults, { key: runs, query })];
  }
}

export const recordsTab = (query) => h(Records, { query });
