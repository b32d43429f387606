// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody;
import java.util.OptionalInt;

/** The properties of each command. */
public final class CommandTable {
    private CommandTable() {}

    /** The node that speaks of itself in a command; empty for those that any node passes on for an operator. */
    public static OptionalInt sender(CommandBody body) {
        if (body instanceof CommandBody.RegisterBroker c) {
            return OptionalInt.of(c.nodeId());
        } else if (body instanceof CommandBody.BeginShutdown c) {
            return OptionalInt.of(c.broker().nodeId());
        } else if (body instanceof CommandBody.TakeDirectoryOffline c) {
            return OptionalInt.of(c.broker().nodeId());
        } else if (body instanceof CommandBody.ReportDamage c) {
            return OptionalInt.of(c.broker().nodeId());
        } else if (body instanceof CommandBody.ReportFreshStart c) {
            return OptionalInt.of(c.broker().nodeId());
        } else if (body instanceof CommandBody.UnfenceBroker c) {
            return OptionalInt.of(c.broker().nodeId());
        } else if (body instanceof CommandBody.AllocateProducerIds c) {
            return OptionalInt.of(c.broker().nodeId());
        } else if (body instanceof CommandBody.AlterPartition c) {
            return OptionalInt.of(c.leader().nodeId());
        } else if (body instanceof CommandBody.ResignLeadership c) {
            return OptionalInt.of(c.leader().nodeId());
        }
        return OptionalInt.empty();
    }
}
