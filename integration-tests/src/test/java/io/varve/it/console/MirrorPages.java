// SPDX-License-Identifier: Apache-2.0
package io.varve.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.ProtoJson;
import io.varve.mirror.status.LinkHealth;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import java.io.IOException;

/** Checks the pages of links. The test cluster has no source, so the link's description replaces the node's response. */
final class MirrorPages {
    private static final String MARKUP = "<img src=x onerror=alert(1)><b>billing</b>";

    private MirrorPages() {}

    static void check(Browser browser) throws IOException {
        browser.click("Mirroring").sees("There are no links");
        browser.script("""
                const real = window.realFetch = fetch, described = arguments[0];
                window.fetch = async (url, request) =>
                  url.endsWith('/DescribeMirrors') ? Response.json(JSON.parse(described)) : real(url, request);""", ProtoJson.of(DescribeMirrorsResponse.newBuilder().addLinks(LinkHealth.assess(link()))));
        browser.sees("old", "2 problems", "3,000,512", "7 min");
        browser.looksRight("mirrors");
        browser.click("old")
                .sees("Link old", "paused as DIVERGED", "about 1 min left", "MIRROR_CHECKPOINT_OLD", "group=" + MARKUP);
        assertThat(browser.script("return document.querySelectorAll('main img, main b').length"))
                .isEqualTo("0");
        browser.looksRight("mirror");
        browser.script("window.fetch = realFetch");
    }

    private static MirrorDescription link() {
        MirrorDescription.Builder link = MirrorDescription.newBuilder()
                .setName("old")
                .setSourceClusterId("MkU3OEVBNTcwNTJENDM2Qk")
                .setSynced(true)
                .setGroups(4)
                .setCheckpointAgeMs(420_000)
                .setCheckpointBlocker("orders:3 has an open transaction of " + MARKUP);
        topic(link, "clicks", MirrorTopicState.MIRROR_TOPIC_STATE_COPYING)
                .setLag(3_000_000)
                .setCopied(5_000_000)
                .setRecordsPerSecond(50_000)
                .setBytesPerSecond(51_200_000);
        topic(link, "orders", MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING)
                .setLag(12)
                .setCheckpointAgeMs(420_000);
        topic(link, "prices", MirrorTopicState.MIRROR_TOPIC_STATE_PAUSED)
                .setLag(500)
                .setPauseReason("DIVERGED")
                .setMessage("prices:0 differs from the source at offset 7100");
        topic(link, "returns", MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED);
        link.addSkippedBuilder()
                .setSubject("group=" + MARKUP)
                .setMessage("group " + MARKUP + " has members on this cluster");
        return link.build();
    }

    private static MirrorTopicDescription.Builder topic(
            MirrorDescription.Builder link, String name, MirrorTopicState state) {
        return link.addTopicsBuilder()
                .setName(name)
                .setState(state)
                .setPartitionCount(6)
                .setCheckpointAgeMs(-1);
    }
}
