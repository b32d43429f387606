// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.CommandBody.NoOp;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.ImageCrc;
import io.varve.metadata.image.MetadataImage;

/** Makes every voter compare its image with the controller's (I23). A quiet cluster writes nothing. <i>Confined to the controller's loop.</i> */
final class ImageComparison {
    /** The delay after a comparison that did not take place. It doubles, because a busy cluster may miss many. */
    private static final long RETRY_NANOS = 1_000_000_000L;

    private final CommandPort port;
    private final long intervalNanos;
    private final ImageCrc crc = new ImageCrc();
    private long nextNanos;
    private long comparedIndex;
    private long retryNanos = RETRY_NANOS;

    ImageComparison(CommandPort port, long intervalNanos) {
        this.port = port;
        this.intervalNanos = intervalNanos;
    }

    void begin(long nowNanos) {
        nextNanos = nowNanos + intervalNanos;
    }

    void tick(MetadataImage image, long term, long nowNanos) {
        if (nowNanos - nextNanos < 0 || image.index() <= comparedIndex) {
            return;
        }
        nextNanos = nowNanos + intervalNanos;
        comparedIndex = Long.MAX_VALUE;
        long retryAtNanos = nowNanos + retryNanos;
        port.submit(
                MetadataCommand.decidedBy(term, new NoOp(crc.of(image), image.index())), new CommandPort.Completion() {
                    @Override
                    public void applied(ApplyReply reply) {
                        if (reply.result().rejection().isPresent()) {
                            retry(retryAtNanos); // Another command came first, so nothing was compared.
                        } else {
                            comparedIndex = reply.index();
                            retryNanos = RETRY_NANOS;
                        }
                    }

                    @Override
                    public void failed(MetadataRejection rejection) {
                        retry(retryAtNanos);
                    }
                });
    }

    private void retry(long atNanos) {
        comparedIndex = 0;
        nextNanos = atNanos;
        retryNanos = Math.min(2 * retryNanos, intervalNanos);
    }
}
