// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.simulation.check.AccessKept;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.engine.SimRandom;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** An administrator who changes users, rules, quotas and the mode among everything else, and somebody who wants what is not theirs. */
final class AccessTraffic {

    private static final long MILLI = 1_000_000L;

    private final World world;

    private final SimOperator operator;
    private final SimRandom random;

    AccessTraffic(World world, SimOperator operator) {
        this.world = world;

        this.operator = operator;
        this.random = world.random().stream("access");
    }

    /** In one seed of ten. */
    void begin() {
        if (world.plan().seed() % 10 == 5) {
            next();
        }
    }

    private void next() {
        if (world.scheduler().now() >= world.plan().shape().faultsEndNanos()) {
            return;
        }
        if (random.nextInt(4) == 0) {
            operator.change(random.nextInt(4) == 0 ? "" : ClientPrincipal.USER + AccessKept.INTRUDER, forbidden());
        } else {
            operator.change(ClientPrincipal.OWNER, any());
        }
        world.scheduler().after(random.between(50, 600) * MILLI, "change access", this::next);
    }

    private CommandBody.OfSecurity forbidden() {
        return switch (random.nextInt(4)) {
            case 0 -> mode(AccessMode.OFF);
            case 1 -> user(AccessKept.INTRUDER, true);
            case 2 -> user(AclEntry.ANY, false);
            default -> new RevokeCertificate(AccessKept.SERIAL_IN_USE);
        };
    }

    private CommandBody.OfSecurity any() {
        String name = "user-" + random.nextInt(3);
        List<AclEntry> rule = List.of(new AclEntry(
                ClientPrincipal.USER + name,
                AclEntry.ANY,
                Resource.RESOURCE_TOPIC,
                "t" + random.nextInt(3),
                false,
                Operation.OPERATION_READ,
                true));
        return switch (random.nextInt(9)) {
            case 0 -> mode(random.nextInt(2) == 0 ? AccessMode.OBSERVE : AccessMode.ENFORCE);
            case 1, 2 -> user(name, random.nextInt(3) == 0);
            case 3 -> new DeleteUser(name, false);
            case 4, 5 -> new ChangeRules(rule, List.of());
            case 6 -> new ChangeRules(List.of(), rule);
            case 7 ->
                new SetQuota(ClientPrincipal.USER + name, OptionalLong.of(random.nextInt(3)), OptionalLong.empty());
            default -> new RevokeCertificate(Integer.toString(1 + random.nextInt(9)));
        };
    }

    private SetAccessMode mode(AccessMode mode) {
        return new SetAccessMode(mode, bytes(), false);
    }

    private SetUser user(String name, boolean isSuper) {
        Verifier verifier =
                new Verifier(ScramMechanism.SHA_256, bytes(), SecurityCommands.MIN_ITERATIONS, bytes(), bytes());
        return new SetUser(name, Optional.of(isSuper), List.of(verifier), Set.of(), false, false);
    }

    private SecretBytes bytes() {
        return SecretBytes.of(ByteBuffer.allocate(ScramMechanism.SHA_256.keyLength())
                .putInt(random.nextInt(1 << 30))
                .array());
    }
}
