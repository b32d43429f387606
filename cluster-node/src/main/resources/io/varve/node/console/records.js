// SPDX-License-Identifier: Apache-2.0
// The page of a topic's records. What is searched for stands in the address, so that it can be passed on.
import { bytes, count, decoded, time } from "./format.js";
import { address, failure, field, form, link, quiet } from "./parts.js";
import { Component, h } from "./preact.js";
import { Search } from "./search.js";

const SHOWN_CHARACTERS = 400;
const STARTS = { newest: "the newest record", oldest: "the oldest record", offset: "an offset", time: "a time" };

function data(name, base64) {
  const label = quiet(`${name} `);
  if (!base64) return h("pre", null, label, quiet(base64 === "" ? "(empty)" : "(null)"));
  const { text, size, isHex } = decoded(base64);
  return [
    h("pre", null, label, isHex && quiet("(hex) "), text.slice(0, SHOWN_CHARACTERS)),
    text.length > SHOWN_CHARACTERS &&
      h("details", null, h("summary", null, `Show all ${bytes(size)}`), h("pre", null, text)),
  ];
}

class Record extends Component {
  /** It never changes, and may have a megabyte to decode. */
  shouldComponentUpdate() {
    return false;
  }

  render({ record }) {
    return h(
      "li",
      { class: "card" },
      h(
        "div",
        null,
        h("p", null, `partition ${record.partition}, offset ${count(record.offset)}`),
        quiet(time(record.timestampMs)),
      ),
      h(
        "div",
        null,
        record.key !== undefined && data("key", record.key),
        data("value", record.value),
        record.headers.map((header) => data(`header ${header.key}`, header.value)),
      ),
    );
  }
}

class Records extends Component {
  state = { records: [], isBusy: true, from: this.props.query.from ?? "newest" };

  componentDidMount() {
    this.begin(this.props.query);
  }

  componentWillUnmount() {
    this.abandon();
  }

  abandon() {
    this.stop();
    this.opened = null;
  }

  stop() {
    if (this.state.search) this.state.search.isStopped = true;
  }

  begin(query) {
    this.abandon();
    this.setState({ search: null });
    this.opened = Search.open(query);
    this.next();
  }

  async next() {
    const { opened } = this;
    const show = (change) => opened === this.opened && this.setState(change);
    show({ records: [], isBusy: true, error: null });
    try {
      const search = await opened;
      show({ search });
      if (opened === this.opened) show({ records: await search.page((records) => show({ records })) });
    } catch (error) {
      show({ error });
    }
    show({ isBusy: false });
  }

  searchForm({ topic, partition, at, key }, from) {
    const take = (typed) => {
      history.replaceState(null, "", address("records", { topic, ...typed }));
      this.begin({ topic, ...typed });
    };
    return form(
      { class: "row", role: "search" },
      take,
      field("Key", { name: "key", defaultValue: key, placeholder: "any" }),
      field("Partition", {
        name: "partition",
        defaultValue: partition,
        placeholder: "all",
        size: 5,
        inputmode: "numeric",
      }),
      h(
        "label",
        null,
        "From",
        h(
          "select",
          { name: "from", value: from, onChange: (event) => this.setState({ from: event.target.value }) },
          Object.entries(STARTS).map(([value, text]) => h("option", { value }, text)),
        ),
      ),
      from === "offset" && field("Offset", { name: "at", defaultValue: at, inputmode: "numeric" }),
      from === "time" &&
        field("Time (UTC)", { name: "at", defaultValue: at, placeholder: "2026-01-31 12:00, or -15m", size: 25 }),
      h("button", { type: "submit" }, "Search"),
    );
  }

  render({ query }, { search, records, isBusy, error, from }) {
    const errors = [error, search?.setback, ...(search?.errors ?? [])].filter(Boolean);
    const found = `${records.length || "No"} ${records.length === 1 ? "record" : "records"}`;
    const rest = search?.hasMore
      ? "; the search can continue."
      : errors.length
        ? "; some partitions could not be read."
        : "; no more results.";
    return [
      h("p", null, link("Topic details", "topic", { topic: query.topic })),
      this.searchForm(query, from),
      h("div", { role: "alert" }, errors.slice(0, 5).map(failure)),
      h(
        "p",
        { class: "row" },
        h("span", { role: "status" }, isBusy ? "Searching…" : !error && found + rest),
        search?.hasMore &&
          !error &&
          h(
            "button",
            { type: "button", onClick: () => (isBusy ? this.stop() : this.next()) },
            isBusy ? "Stop" : "Continue",
          ),
        isBusy && search && quiet(`${count(search.left)} offsets left`),
      ),
      h(
        "ol",
        { class: "records" },
        records.map((record) => h(Record, { key: `${record.partition}:${record.offset}`, record })),
      ),
    ];
  }
}

export const recordsPage = (query) => h(Records, { query });
