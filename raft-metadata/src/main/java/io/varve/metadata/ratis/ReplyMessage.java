// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.image.ResultCodec;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** The reply to a command. A submitter in this process reads the object, so it is encoded only on demand. */
record ReplyMessage(ApplyReply reply) implements Message {

    @Override
    public ByteString getContent() {
        return UnsafeByteOperations.unsafeWrap(
                ResultCodec.encode(reply.result()).toByteArray());
    }
}
