// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.proto.Text;
import io.varve.record.Sizes;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a link's {@code NAME.properties}, and notices changes to it and to the stores that it names (X2). <i>Confined to one thread.</i> */
final class SourceFile {
    private static final int BYTES_MAX = 1 << 20;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,200}");

    private final Path directory;
    private final String link;
    private List<Object> fingerprint = List.of();
    private @Nullable SourceConfig config;

    SourceFile(Path directory, String link) {
        this.directory = directory.toAbsolutePath();
        this.link = link;
    }

    /** Returns the settings of a source without credentials, which an operator gave with {@code --source}. */
    static Answer<SourceConfig> ofBootstrap(String link, String bootstrap) {
        try {
            return Answer.of(SourceConfig.parse(link, Map.of(SourceConfig.BOOTSTRAP_SERVERS, bootstrap), Path.of("")));
        } catch (SourceException e) {
            return Answer.failed(e.failure());
        }
    }

    /** Returns the same instance of the settings for as long as nothing has changed. */
    Answer<SourceConfig> read() {
        if (!NAME.matcher(link).matches()) {
            return Answer.failed(
                    Reason.INVALID_SOURCE_FILE, "the name of a link may contain only A-Z, a-z, 0-9, '.', '_' and '-'");
        }
        Path file = directory.resolve(link + ".properties");
        try {
            Map<String, String> settings = settings(file);
            List<Object> current = new ArrayList<>(List.of(settings));
            SourceTls.files(settings, directory).forEach(store -> current.add(stamp(store)));
            if (config == null || !current.equals(fingerprint)) {
                config = SourceConfig.parse(link, settings, directory);
                fingerprint = current;
            }
            return Answer.of(config);
        } catch (NoSuchFileException e) {
            return Answer.failed(
                    Reason.INVALID_SOURCE_FILE,
                    "the source file " + file
                            + " does not exist: create it on every node, with at least bootstrap.servers");
        } catch (IOException e) {
            return Answer.failed(
                    Reason.INVALID_SOURCE_FILE,
                    "the source file " + file + " cannot be read ("
                            + e.getClass().getSimpleName() + "): check its owner and mode");
        } catch (SourceException e) {
            return Answer.failed(Reason.INVALID_SOURCE_FILE, "in the source file " + file + ", " + e.getMessage());
        }
    }

    private static Map<String, String> settings(Path file) throws IOException {
        if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
            throw SourceConfig.invalid("there is no text, because it is not a regular file");
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(BYTES_MAX + 1);
        }
        if (bytes.length > BYTES_MAX) {
            throw SourceConfig.invalid("there are more than the allowed " + Sizes.of(BYTES_MAX));
        }
        var properties = new Properties();
        try {
            properties.load(new StringReader(decode(bytes)));
        } catch (IllegalArgumentException e) {
            throw SourceConfig.invalid("a backslash begins an invalid escape: write each backslash of a value twice");
        }
        Map<String, String> settings = new HashMap<>();
        properties
                .stringPropertyNames()
                .forEach(
                        key -> settings.put(key, properties.getProperty(key, "").strip()));
        return settings;
    }

    private static String decode(byte[] bytes) {
        try {
            return Text.decode(bytes, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw SourceConfig.invalid("the content " + e.getMessage() + ": save it as UTF-8");
        }
    }

    private static String stamp(Path store) {
        try {
            BasicFileAttributes attributes = Files.readAttributes(store, BasicFileAttributes.class);
            return attributes.fileKey() + " " + attributes.lastModifiedTime() + " " + attributes.size();
        } catch (IOException e) {
            return "missing"; // Loading the store reports it.
        }
    }
}
