// SPDX-License-Identifier: Apache-2.0
package io.varve.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.openqa.selenium.Keys;

/** The steps of {@link ConsoleActionsIT} that use the schema registry. */
record SchemaPages(Browser browser, VarveServer nodes) {
    private static final String MARKUP = "<img src=x><b>ü</b>";
    private static final String SUBJECT = "<b>a/b&c</b>";
    private static final String PARCEL = """
            {"type": "record", "name": "Parcel", "doc": "%s", "fields": [
              {"name": "id", "type": "long"}, {"name": "note", "type": "string"}%%s]}""".formatted(MARKUP);

    /** JavaScript's numbers would round this id. */
    private static final String VALUE = "{\"id\":9007199254740993,\"note\":\"" + MARKUP + "\"}";

    void evolveASubject() throws IOException {
        open("schemas").click("Register schema").click("subject").type(SUBJECT);
        paste("text", "{").type(Keys.ESCAPE.toString()).sees("Escape does not discard your text");
        browser.click("Check").sees("✖");
        paste("text", PARCEL.formatted(""))
                .click("Check")
                .click("Register")
                .sees("Registered version 1", MARKUP, "BACKWARD inherited");
        browser.press("Register version").click("Check").click("Register").sees("is already version 1");
        browser.click("Register version");
        paste("text", PARCEL.formatted(",{\"name\":\"weight\",\"type\":\"int\"}"))
                .click("Check")
                .sees("breaks the compatibility level BACKWARD", "weight");
        looksRight("schema-refused");
        paste("text", PARCEL.formatted(",{\"name\":\"weight\",\"type\":\"int\",\"default\":0}"))
                .click("Check")
                .click("Register")
                .sees("Registered version 2", "weight");
        assertThat(browser.press("Compare").sees("Changes from version 1 to 2")).containsPattern("\\+ [^+]*\"weight\"");
        looksRight("schema-diff");

        browser.click("Configure")
                .click("FULL_TRANSITIVE")
                .click("READONLY")
                .click("Apply")
                .sees("level is FULL_TRANSITIVE, and the mode is READONLY");
        browser.click("Configure")
                .click("READWRITE")
                .click("Apply")
                .sees("level is FULL_TRANSITIVE, and the mode is READWRITE");

        open("schemas").click("Register schema").click("subject").type("pallet");
        paste("references", "Parcel = " + SUBJECT + ":1\n");
        paste("text", "{\"type\":\"array\",\"items\":\"Parcel\"}")
                .click("Check")
                .click("Register")
                .sees("References");
        browser.click(SUBJECT).sees("Version 1", "Referenced by");
        looksRight("subject");

        browser.click("Delete").click("Preview").sees("This is a soft deletion");
        browser.click("Delete").sees("The name does not match");
        browser.type(SUBJECT + "\n").sees("Soft-deleted 1 version", "version 2 ▲ soft-deleted");
        browser.click("Delete").click("Preview").sees("This deletion is permanent");
        browser.type(SUBJECT + "\n").sees("Permanently deleted 1 version");
        open("subject?subject=pallet").sees("Subject pallet", "References");
        browser.click("Delete").click("the whole subject").click("Preview").sees("to confirm");
        browser.type("pallet\n").sees("Soft-deleted 1 version of pallet", "Subject begins with");
        browser.click("deleted").click("Filter").sees("pallet ▲ soft-deleted");
        looksRight("schemas");
    }

    void warnAboutAHarmfulChange() throws IOException {
        String price = "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":%d}";
        register("price", price.formatted(2));
        open("subject?subject=price").click("Register version");
        paste("text", price.formatted(4)).click("Check").sees("meets the compatibility level", "Warning: ");
        looksRight("schema-warning");
        browser.click("Register").sees("Registered version 2");
    }

    void pageThroughSubjects() {
        open("schemas?prefix=many").sees("No subject begins with this text");
        for (int i = 100; i <= 150; i++) {
            register("many-" + i, "\"string\"");
        }
        assertThat(browser.sees("many-149", "Next")).doesNotContain("many-150");
        assertThat(browser.click("Next").sees("many-150", "First page")).doesNotContain("many-149", "Next");
    }

    void encodeAndDecodeRecords() throws IOException {
        nodes.client().admin().createTopic(NewTopic.of("parcels", 1)).join();
        open("records?topic=parcels&live=on").sees("● Live");
        register("parcels-value", PARCEL.formatted(""));
        browser.click("Produce record");
        paste("value", "{\"id\":1}").type("\t\tS");
        browser.until(
                "document.querySelector('[name=valueSubject]') && !document.querySelector('[name=valueMessage]')");
        assertThat(browser.sees("Subject of the value")).doesNotContain("JSON Schema");
        browser.click("Produce").sees("The value cannot be encoded", "note");
        looksRight("produce-schema");
        paste("value", VALUE).click("Produce").sees("Produced to parcels:0");
        browser.click("Close").sees("Received 1 record", VALUE + " schema ");

        String stored = firstValue();
        append(Collections.nCopies(20, stored));
        append(List.of(stored.substring(0, 8), "AH///wEC")); // A truncated value, and one with an unknown id.
        append(List.of("cGxhaW4=", "AAAAAAAAAAc=")); // Text, and the 64-bit integer 7.
        assertThat(decodeCalls("&from=offset&at=23", "plain", "(hex) 00 00 00 00 00 00 00 07"))
                .isZero();
        assertThat(decodeCalls("", VALUE, "not decodable with schema", "(hex) 00 7f ff ff 01 02"))
                .as("one call for each of the search's two reads, at most")
                .isBetween(1, 2);
        looksRight("decoded-records");
        browser.script("URL.createObjectURL = blob => { window.saved = blob; throw new Error('not saved') }");
        assertThat(browser.click("Download shown").script("return saved.text()"))
                .contains(stored)
                .doesNotContain("9007199254740993");
        browser.click("Show bytes").until("!document.body.innerText.includes('9007199254740993')");

        open("record?topic=parcels&partition=0&offset=22").sees("Not decoded:", "2147483393");
        open("record?topic=parcels&partition=0&offset=0").sees("\"id\": 9007199254740993");
        looksRight("decoded-record");
        browser.click("Hex").sees("000000 00 00 00");
        browser.clickCentre(".record-value a");
        browser.sees("parcels-value 1", "Parcel");
    }

    /** The stored bytes contain neither the field's name nor the number's digits. */
    void searchDecodedText() throws IOException {
        open("records?topic=parcels&valueContains=%22id%22:+90071992").sees("21 records; no more results", VALUE);
        assertThat(browser.script("return document.querySelector('mark').textContent"))
                .isEqualTo("\"id\":90071992");
        looksRight("decoded-search");
        browser.click("More filters").click("stored").click("Search").sees("No records; no more results");

        open("records?topic=parcels&valueContains=740993&live=on").sees("● Live");
        append(List.of("cGxhaW4=", firstValue()));
        browser.sees("Received 1 record", VALUE);
        looksRight("decoded-tail");
    }

    void decodeADeadLetter() {
        nodes.client()
                .admin()
                .queues()
                .create(NewQueue.of("couriers", "parcels"))
                .join();
        try (var worker = nodes.client()
                .queueConsumer()
                .group("couriers")
                .topics("parcels")
                .build()) {
            worker.receive(1, Duration.ofSeconds(90)).get(0).reject("lost").join();
        }
        browser.until(
                "import('/console/search.js').then(it => it.Search.open({topic: 'dlq.couriers'})).then(it => it.left > 0)");
        open("queue?queue=couriers").sees("lost " + VALUE + " schema ");
    }

    private String firstValue() {
        return browser.script(
                "return import('/console/api.js').then(api => api.call('Read', {topic: 'parcels'})).then(it => it.records[0].value)");
    }

    private int decodeCalls(String query, String... shown) {
        open("topics").sees("Create topic");
        browser.script("""
                window.decodeCalls = 0;
                const real = window.realFetch ??= fetch;
                window.fetch = (url, options) => { decodeCalls += url.endsWith('DecodeValues'); return real(url, options) }""");
        open("records?topic=parcels" + query).sees(shown);
        return Integer.parseInt(browser.script("return decodeCalls"));
    }

    private Browser open(String page) {
        return browser.open(nodes.http(1) + "#" + page);
    }

    private Browser paste(String field, String text) {
        browser.click(field).retype("").cdp("Input.insertText", Map.of("text", text));
        return browser;
    }

    private void register(String subject, String text) {
        call("RegisterSchema", Map.of("subject", subject, "schema", Map.of("text", text)));
    }

    private void append(List<String> base64) {
        call(
                "Append",
                Map.of(
                        "topic",
                        "parcels",
                        "records",
                        base64.stream()
                                .map(value -> Map.of("valueBytes", value))
                                .toList()));
    }

    private void call(String method, Map<String, Object> request) {
        browser.script(
                "return import('/console/dialog.js').then(it => it.change(...arguments)).then(() => true)",
                method,
                request);
    }

    private void looksRight(String name) throws IOException {
        assertThat(browser.script("return document.querySelectorAll(':is(main, dialog) :is(img, b)').length"))
                .isEqualTo("0");
        browser.looksRight(name);
    }
}
