// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.backup;

import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.DescribeRestoresResponse;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import java.util.concurrent.CompletableFuture;

/** The methods of {@code remote.proto}, which says what each one does. They check no permissions, and do not block. <i>Thread-safe.</i> */
public interface BackupOperations {
    CompletableFuture<ListRemotePrefixesResponse> list(ListRemotePrefixesRequest request);

    CompletableFuture<RestoreTopicsResponse> restore(RestoreTopicsRequest request);

    CompletableFuture<DescribeRestoresResponse> describe(DescribeRestoresRequest request);

    CompletableFuture<PurgeRemotePrefixResponse> purge(PurgeRemotePrefixRequest request);
}
