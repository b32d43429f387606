// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.state;

import io.varve.broker.state.BackupKey;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.node.config.SettingValues;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The key with which this node exports and imports users and ACLs (C2). <i>Immutable.</i> */
public record StateConfig(BackupKey key) {
    private static final int MAX_FILE_BYTES = 64 * 1024;
    private static final SettingKey<String> KEY_FILE = SettingKey.file(
            "backup.key.file",
            "The key that encrypts and authenticates users, roles and ACLs in cluster backups and links. Create it"
                    + " with openssl rand -base64 32, and give it to every node of both clusters. Further lines are older"
                    + " keys, which only decrypt. Without it, users, roles and ACLs are not exported or imported.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Backup key", "Producers", List.of(KEY_FILE), (values, storage, memory) -> new StateConfig(read(values)));

    private static BackupKey read(SettingValues values) {
        if (values.take(KEY_FILE).isEmpty()) {
            return BackupKey.NONE;
        }
        Path file = values.within(Path.of(""), "", KEY_FILE);
        try (InputStream in = Files.newInputStream(file)) {
            return BackupKey.parse(in.readNBytes(MAX_FILE_BYTES));
        } catch (IOException e) {
            // The value is not quoted, because it may be the key itself.
            values.problem(KEY_FILE.name() + " must be the path of a file that the node's user can read");
        } catch (IllegalArgumentException e) {
            values.problem(KEY_FILE.name() + " " + file + " " + e.getMessage());
        }
        return BackupKey.NONE;
    }
}
