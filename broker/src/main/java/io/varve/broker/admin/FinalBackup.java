// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.TopicImage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Completes the backups of tiered topics that are about to be deleted (O28). */
public interface FinalBackup {
    /** Completes within {@code limit}, on any thread, with what the backup lacks by topic name. A complete backup has no entry. */
    CompletableFuture<Map<String, String>> complete(List<TopicImage> topics, Duration limit);
}
