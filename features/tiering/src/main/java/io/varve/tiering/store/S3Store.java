// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.varve.tiering.store.ObjectStore.Listed;
import io.varve.tiering.store.ObjectStore.Listing;
import io.varve.tiering.store.ObjectStore.Stored;
import io.varve.tiering.store.StoreException.Kind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A store in an S3 bucket. It uses only what compatible stores have: no multipart upload, no batch delete, and no checksum but Content-MD5. */
final class S3Store implements BlockingStore {
    private static final Logger LOG = LoggerFactory.getLogger(S3Store.class);

    /** Servers close idle connections, and a request on a closed one would fail, because it is not retried. */
    private static final Duration IDLE_MAX = Duration.ofSeconds(4);

    private final StoreSettings settings;
    private final String bucket;
    private final String root;
    private final @Nullable DefaultCredentialsProvider chain;
    private final S3Client client;
    private final AtomicBoolean hasLoggedChain = new AtomicBoolean();

    /** Null until the first write with that header. */
    private volatile @Nullable IfMatch ifMatch;

    /**
     * How the store treats If-Match.
     *
     * @param isQuoted false for the releases of Ceph that accept an ETag only without its quotes
     * @param createsObjects true for the releases of MinIO that ignore the header if the object is missing
     */
    private record IfMatch(boolean isQuoted, boolean createsObjects) {}

    private S3Store(StoreSettings settings, Duration deadline) {
        this.settings = settings;
        this.bucket = settings.url().getAuthority();
        String path = settings.url().getPath().replaceAll("^/+|/+$", "");
        this.root = path.isEmpty() ? "" : path + "/";
        this.chain = settings.accessKeyId() == null
                ? DefaultCredentialsProvider.builder().build()
                : null;
        S3ClientBuilder builder = S3Client.builder()
                .region(Region.of(settings.region()))
                .credentialsProvider(this::credentials)
                .defaultsMode(DefaultsMode.STANDARD) // The environment could select a mode that asks EC2's metadata.
                .forcePathStyle(settings.pathStyle())
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .httpClientBuilder(
                        Apache5HttpClient.builder().socketTimeout(deadline).connectionMaxIdleTime(IDLE_MAX))
                .overrideConfiguration(
                        all -> all.retryStrategy(retryWhenRateLimited()).apiCallTimeout(deadline));
        if (settings.endpoint() != null) {
            builder.endpointOverride(settings.endpoint());
        }
        this.client = builder.build();
    }

    /**
     * O2: a repeated conditional write could report a failed condition although it has taken effect. Only HTTP 429 says that it has not, and some
     * stores answer so to a second write of one key within a second.
     */
    private static RetryStrategy retryWhenRateLimited() {
        return AwsRetryStrategy.doNotRetry().toBuilder()
                .useClientDefaults(false)
                .maxAttempts(5)
                .retryOnException(failure -> failure instanceof S3Exception answer && answer.statusCode() == 429)
                .treatAsThrottling(failure -> true)
                .throttlingBackoffStrategy(
                        BackoffStrategy.exponentialDelayHalfJitter(Duration.ofSeconds(1), Duration.ofSeconds(4)))
                .build();
    }

    static BlockingStore open(StoreSettings settings, Duration deadline) {
        return new S3Store(settings, deadline);
    }

    private AwsCredentials credentials() {
        if (chain == null) {
            return AwsBasicCredentials.create(settings.accessKeyId(), settings.secretAccessKey());
        }
        try {
            AwsCredentials found = chain.resolveCredentials();
            hasLoggedChain.set(false);
            return found;
        } catch (RuntimeException e) {
            // The SDK's message has the failure of each of its sources, which is too long for a client.
            if (!hasLoggedChain.getAndSet(true)) {
                LOG.warn("the AWS SDK found no credentials: {}", e.getMessage());
            }
            throw new StoreException(
                    Kind.MISCONFIGURED,
                    "the AWS SDK found no credentials for the remote store " + settings + ", and the node's log says"
                            + " why; give the node a role that it can assume, or set remote.s3.credentials=static",
                    e);
        }
    }

    @Override
    public void put(String key, ByteBuf bytes) {
        put(PutObjectRequest.builder(), key, bytes);
    }

    @Override
    public String putIf(String key, byte[] bytes, @Nullable String version) {
        if (version == null) {
            return putConditionally(key, bytes, null);
        }
        IfMatch known = ifMatch;
        if (known == null) {
            ifMatch = known = probeIfMatch();
        }
        if (known.createsObjects() && !exists(key)) {
            throw StoreException.conditionFailed(key);
        }
        return putConditionally(key, bytes, known.isQuoted() ? version : unquoted(version));
    }

    /** O1: tries a true condition, and one on a missing object, with temporary objects. */
    private IfMatch probeIfMatch() {
        List<String> keys = List.of("probe-" + UUID.randomUUID(), "probe-" + UUID.randomUUID());
        String version = putConditionally(keys.get(0), new byte[1], null);
        try {
            boolean isQuoted = accepts(keys.get(0), version);
            if (!isQuoted && !accepts(keys.get(0), unquoted(version))) {
                throw StoreException.noConditionalWrites(settings, "refuses an If-Match that is true");
            }
            return new IfMatch(isQuoted, accepts(keys.get(1), isQuoted ? version : unquoted(version)));
        } finally {
            try {
                keys.forEach(this::delete);
            } catch (SdkException e) { // A bucket that forbids deletions can still take uploads.
                LOG.warn(
                        "could not delete a temporary object: {}",
                        explain(keys.get(0), e).getMessage());
            }
        }
    }

    private static String unquoted(String version) {
        return version.replace("\"", "");
    }

    private boolean accepts(String key, String version) {
        try {
            putConditionally(key, new byte[1], version);
            return true;
        } catch (StoreException e) {
            if (e.kind() != Kind.CONDITION_FAILED) {
                throw e;
            }
            return false;
        }
    }

    /** It does not use HEAD, whose failures have no reason. */
    private boolean exists(String key) {
        try {
            client.getObjectAsBytes(
                    request -> request.bucket(bucket).key(root + key).range("bytes=0-0"));
            return true;
        } catch (NoSuchKeyException e) {
            return false;
        }
    }

    private String putConditionally(String key, byte[] bytes, @Nullable String version) {
        PutObjectRequest.Builder request = version == null
                ? PutObjectRequest.builder().ifNoneMatch("*")
                : PutObjectRequest.builder().ifMatch(version);
        // MinIO closes the connection after a 412 without saying so, which would fail the next request on it.
        request.overrideConfiguration(call -> call.putHeader("Connection", "close"));
        try {
            return versionOf(put(request, key, Unpooled.wrappedBuffer(bytes)));
        } catch (S3Exception e) {
            if (e.statusCode() == 412 || S3Errors.is(e, "ConditionalRequestConflict") || S3Errors.is(e, "NoSuchKey")) {
                throw StoreException.conditionFailed(key);
            }
            if (e.statusCode() == 501) {
                throw StoreException.noConditionalWrites(settings, "refuses If-Match or If-None-Match");
            }
            throw e;
        }
    }

    private @Nullable String put(PutObjectRequest.Builder request, String key, ByteBuf bytes) {
        RequestBody body = RequestBody.fromContentProvider(
                () -> new ByteBufInputStream(bytes.duplicate()), bytes.readableBytes(), "application/octet-stream");
        return client.putObject(
                        request.bucket(bucket)
                                .key(root + key)
                                .contentMD5(md5(bytes))
                                .serverSideEncryption(settings.encryption())
                                .ssekmsKeyId(settings.kmsKeyId())
                                .build(),
                        body)
                .eTag();
    }

    private static String md5(ByteBuf bytes) {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            for (ByteBuffer part : bytes.nioBuffers()) {
                digest.update(part);
            }
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A null version would turn the next replacement into a creation. */
    private String versionOf(@Nullable String eTag) {
        if (eTag == null) {
            throw S3Errors.notS3(settings, "it sent no ETag");
        }
        return eTag;
    }

    @Override
    public Stored get(String key) {
        return client.getObject(request -> request.bucket(bucket).key(root + key), (response, body) -> {
            try {
                String version = versionOf(response.eTag());
                byte[] bytes = new byte[BlockingStore.checkedSize(key, sizeOf(response.contentLength()))];
                fill(body, Unpooled.wrappedBuffer(bytes).clear());
                return new Stored(bytes, version);
            } catch (StoreException e) {
                body.abort(); // Closing would read all the rest.
                throw e;
            }
        });
    }

    @Override
    public void read(String key, long position, ByteBuf into) {
        long end = position + into.writableBytes();
        String range = "bytes=" + position + "-" + (end - 1);
        try {
            client.getObject(request -> request.bucket(bucket).key(root + key).range(range), (response, body) -> {
                long size = sizeOf(response.contentLength());
                if (size != into.writableBytes() || (position > 0 && response.contentRange() == null)) {
                    body.abort();
                    throw size < into.writableBytes()
                            ? StoreException.tooShort(key, end)
                            : S3Errors.notS3(settings, "it ignores the Range header");
                }
                fill(body, into);
                return response;
            });
        } catch (S3Exception e) {
            throw e.statusCode() == 416 ? StoreException.tooShort(key, end) : e;
        }
    }

    private long sizeOf(@Nullable Long contentLength) {
        if (contentLength == null) {
            throw S3Errors.notS3(settings, "it sent no Content-Length");
        }
        return contentLength;
    }

    private static void fill(InputStream body, ByteBuf into) throws IOException {
        byte[] piece = new byte[Math.min(into.writableBytes(), 64 << 10)];
        while (into.isWritable()) {
            int size = body.read(piece, 0, Math.min(piece.length, into.writableBytes()));
            if (size < 0) {
                throw new EOFException("the response ended early");
            }
            into.writeBytes(piece, 0, size);
        }
    }

    @Override
    public Listing list(String prefix, @Nullable String next) {
        ListObjectsV2Response page = client.listObjectsV2(request -> request.bucket(bucket)
                .prefix(root + prefix)
                .delimiter("/")
                .maxKeys(LISTING_ENTRIES_MAX)
                .continuationToken(next));
        boolean isTruncated = Objects.requireNonNullElse(page.isTruncated(), true);
        if (isTruncated && page.nextContinuationToken() == null) { // A partial listing must not pass for a whole one.
            throw S3Errors.notS3(settings, "its listing is not one of ListObjectsV2");
        }
        List<Listed> entries = new ArrayList<>();
        page.commonPrefixes()
                .forEach(each -> entries.add(new Listed(each.prefix().substring(root.length()), 0, 0)));
        page.contents().stream()
                .filter(each -> !each.key().endsWith("/")) // A console has created a marker for the directory.
                .forEach(each -> entries.add(new Listed(
                        each.key().substring(root.length()),
                        each.size(),
                        each.lastModified().toEpochMilli())));
        entries.sort(Comparator.comparing(Listed::key));
        return new Listing(entries, isTruncated ? page.nextContinuationToken() : null);
    }

    @Override
    public void copy(String fromKey, String toKey) {
        try {
            client.copyObject(request -> request.sourceBucket(bucket)
                    .sourceKey(root + fromKey)
                    .destinationBucket(bucket)
                    .serverSideEncryption(settings.encryption())
                    .ssekmsKeyId(settings.kmsKeyId())
                    .destinationKey(root + toKey));
        } catch (S3Exception e) {
            if (e.statusCode() == 400) { // SeaweedFS reports a missing source as an invalid argument, but a read tells.
                read(fromKey, 0, Unpooled.wrappedBuffer(new byte[1]).clear());
            }
            throw e;
        }
    }

    @Override
    public void delete(String key) {
        try {
            client.deleteObject(request -> request.bucket(bucket).key(root + key));
        } catch (S3Exception e) {
            if (!S3Errors.is(e, "NoSuchKey")) {
                throw e;
            }
        }
    }

    @Override
    public StoreException explain(String key, Throwable failure) {
        return S3Errors.explain(settings, key, failure);
    }

    @Override
    public void close() {
        client.close();
        if (chain != null) {
            chain.close();
        }
    }
}
