// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.node.config.SettingValues;
import io.varve.tiering.store.StoreSettings;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Defines and reads the {@code remote.*} settings. */
public final class RemoteKeys {
    private static final String HIDDEN = "(hidden)";
    private static final Pattern DIRECTORY = Pattern.compile("(?i)(?:file:(?://(?:localhost)?)?)?+(/.*)");
    private static final Pattern BUCKET = Pattern.compile("(?i)s3://([\\w.-]+(?:/[\\w.=-]+)*)/?");

    private enum Credentials {
        STATIC,
        AWS
    }

    private static final SettingKey<String> URL = text(
            "remote.url",
            RemoteKeys::url,
            "s3://BUCKET[/PREFIX], or file:///PATH",
            "The store for tiered topics and their backups. The bucket or directory must exist, and every node must use"
                    + " the same one. Without it, tiering cannot be enabled.");
    private static final SettingKey<String> ENDPOINT = text(
                    "remote.s3.endpoint",
                    RemoteKeys::endpoint,
                    "an http or https URL",
                    "The address of the S3 server. Set it for a store other than AWS.")
            .withDefaultNote("the AWS endpoint of the region");
    private static final SettingKey<String> REGION = text(
            "remote.s3.region",
            String::strip,
            "a name, such as us-east-1",
            "The region of the bucket. An s3:// URL requires it. Most servers without regions accept us-east-1.");
    private static final SettingKey<Boolean> PATH_STYLE = SettingKey.flag(
                    "remote.s3.path.style",
                    false,
                    "Whether requests name the bucket in the path instead of the host name.")
            .withDefaultNote("false, or true with remote.s3.endpoint");
    private static final SettingKey<Credentials> CREDENTIALS = SettingKey.choice(
            "remote.s3.credentials",
            Credentials.STATIC,
            Credentials.class,
            "Where the credentials come from. STATIC uses the next two settings. AWS uses the default chain of the AWS"
                    + " SDK, which covers its environment variables, IRSA and instance profiles.");
    private static final SettingKey<String> KEY_ID = text(
            "remote.s3.access.key.id",
            String::strip,
            "any text",
            "The access key id for static credentials. The node never logs or shows it.");
    private static final SettingKey<String> SECRET = text(
            "remote.s3.secret.access.key",
            String::strip,
            "any text",
            "The secret access key for static credentials. The node never logs or shows it. Use the environment"
                    + " variable to keep it out of the configuration file.");
    private static final SettingKey<String> ENCRYPTION = text(
                    "remote.s3.encryption",
                    RemoteKeys::encryption,
                    "AES256, aws:kms or aws:kms:dsse",
                    "The server-side encryption that every write requests. Set it if the bucket's policy requires that header.")
            .withDefaultNote("the bucket's default");
    private static final SettingKey<String> KMS_KEY = text(
                    "remote.s3.kms.key.id",
                    String::strip,
                    "a key id, alias or ARN",
                    "The key for a remote.s3.encryption that uses KMS.")
            .withDefaultNote("the store's default key");
    private static final SettingKey<Integer> UPLOAD_INTERVAL = SettingKey.millis(
            "remote.upload.interval.ms",
            300_000,
            1,
            86_400_000,
            "How long committed records wait for their upload unless 8 MiB are waiting, and how often the configs and"
                    + " committed offsets of tiered topics are backed up. Lower it for a more recent backup, at the cost of"
                    + " more requests and smaller objects. Use the same value on every node.");
    private static final SettingKey<Long> DELETE_DELAY = SettingKey.seconds(
            "remote.delete.delay.ms",
            86_400,
            366 * 86_400L,
            "How long the objects of a deleted topic, or of one whose tiering was disabled, stay in the store and can be"
                    + " restored. Use the same value on every node.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Tiered storage",
            "Producers",
            List.of(
                    URL,
                    ENDPOINT,
                    REGION,
                    PATH_STYLE,
                    CREDENTIALS,
                    KEY_ID,
                    SECRET,
                    ENCRYPTION,
                    KMS_KEY,
                    UPLOAD_INTERVAL,
                    DELETE_DELAY),
            (values, storage, memory) -> take(values));

    private RemoteKeys() {}

    private static RemoteConfig take(SettingValues values) {
        String url = values.take(URL);
        String endpoint = values.take(ENDPOINT);
        String region = values.take(REGION);
        boolean pathStyle = values.take(PATH_STYLE.orElse(!endpoint.isEmpty()));
        boolean isStatic = values.take(CREDENTIALS) == Credentials.STATIC;
        String keyId = hidden(values, KEY_ID);
        String secret = hidden(values, SECRET);
        String encryption = values.take(ENCRYPTION);
        String kmsKey = values.take(KMS_KEY);
        if (!kmsKey.isEmpty() && !encryption.startsWith("aws:kms")) {
            values.problem(
                    "remote.s3.kms.key.id has no effect unless remote.s3.encryption is aws:kms; set that, or remove the key");
        }

        StoreSettings store = null;
        if (url.startsWith("s3:")) {
            if (region.isEmpty()) {
                values.problem("remote.s3.region must be set with an s3:// remote.url, for example to us-east-1");
            }
            if (isStatic && (keyId.isEmpty() || secret.isEmpty())) {
                values.problem("remote.s3.access.key.id and remote.s3.secret.access.key must be set with an s3://"
                        + " remote.url, unless remote.s3.credentials is aws");
            } else if (!isStatic && !(keyId + secret).isEmpty()) {
                values.problem("remote.s3.credentials is aws, which ignores remote.s3.access.key.id and"
                        + " remote.s3.secret.access.key; remove them, or set it to static");
            }
            URI server = endpoint.isEmpty() ? null : URI.create(endpoint);
            store = new StoreSettings(
                    URI.create(url),
                    server,
                    region,
                    pathStyle,
                    isStatic ? keyId : null,
                    secret,
                    encryption.isEmpty() ? null : encryption,
                    kmsKey.isEmpty() ? null : kmsKey);
        } else if (!url.isEmpty()) {
            store = StoreSettings.directory(URI.create(url));
        }
        return new RemoteConfig(
                store, Duration.ofMillis(values.take(UPLOAD_INTERVAL)), Duration.ofMillis(values.take(DELETE_DELAY)));
    }

    private static String hidden(SettingValues values, SettingKey<String> key) {
        String value = values.take(key);
        values.show(key.name(), value.isEmpty() ? "" : HIDDEN);
        return value;
    }

    private static SettingKey<String> text(
            String name, Function<String, String> parser, String range, String description) {
        return new SettingKey<>(name, parser, "", false, "", range, description);
    }

    private static String url(String given) {
        String text = given.strip();
        Matcher bucket = BUCKET.matcher(text);
        Matcher directory = DIRECTORY.matcher(text);
        if (text.isEmpty()) {
            return text;
        } else if (bucket.matches()) {
            return "s3://" + bucket.group(1);
        } else if (directory.matches()) {
            String path = directory.group(1);
            return Path.of(path.equals(text) ? path : decoded(path))
                    .normalize()
                    .toUri()
                    .toString();
        }
        throw invalid(
                "s3://BUCKET, s3://BUCKET/PREFIX with letters, digits and . _ - =, or file:///ABSOLUTE/PATH", text);
    }

    /** A path that is not valid in a URL, for example because it has a space, is taken as it is written. */
    private static String decoded(String path) {
        try {
            URI url = new URI("file://" + path);
            return url.getRawQuery() == null && url.getRawFragment() == null ? url.getPath() : path;
        } catch (URISyntaxException e) {
            return path;
        }
    }

    private static String encryption(String given) {
        return Stream.of("", "AES256", "aws:kms", "aws:kms:dsse")
                .filter(given.strip()::equalsIgnoreCase)
                .findFirst()
                .orElseThrow(() -> invalid("AES256, aws:kms or aws:kms:dsse", given));
    }

    private static String endpoint(String given) {
        String text = given.strip();
        if (!text.isEmpty() && !isEndpoint(text)) {
            throw invalid("a URL such as https://s3.example.com:9000", text);
        }
        return text;
    }

    private static boolean isEndpoint(String text) {
        try {
            return text.matches("(?i)https?://[^@?#]+") && new URI(text).getHost() != null;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    /** A URL with user information or a query may contain credentials, so the message does not repeat it. */
    private static IllegalArgumentException invalid(String form, String text) {
        return new IllegalArgumentException("must be " + form
                + (text.contains("@") || text.contains("?")
                        ? ", without credentials or a query"
                        : ", but is '" + text + "'"));
    }
}
