// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AclIndexTest {

    private static final List<String> NAMES = List.of("a", "ab", "abc", "b", "__", "__a", "__varve");
    private static final List<String> PRINCIPALS = List.of("User:x", "User:y");
    private static final List<String> HOSTS = List.of("10.0.0.1", "10.0.0.2");
    private static final List<Operation> OPERATIONS = List.of(
            Operation.OPERATION_READ,
            Operation.OPERATION_WRITE,
            Operation.OPERATION_ALTER,
            Operation.OPERATION_DESCRIBE,
            Operation.OPERATION_DESCRIBE_CONFIGS,
            Operation.OPERATION_ALTER_CONFIGS);

    private static <T> T one(Random random, List<T> of) {
        return of.get(random.nextInt(of.size()));
    }

    private static AclEntry acl(Random random) {
        boolean isPrefix = random.nextInt(3) == 0;
        return new AclEntry(
                random.nextInt(4) == 0 ? "User:*" : one(random, PRINCIPALS),
                random.nextInt(3) == 0 ? one(random, HOSTS) : AclEntry.ANY,
                random.nextBoolean() ? Resource.RESOURCE_TOPIC : Resource.RESOURCE_GROUP,
                isPrefix || random.nextInt(4) > 0 ? one(random, NAMES) : AclEntry.ANY,
                isPrefix,
                random.nextInt(8) == 0 ? Operation.OPERATION_ALL : one(random, OPERATIONS),
                random.nextInt(4) > 0);
    }

    /** Evaluates the ACLs one by one, as a reference for the index. */
    private static boolean isAllowed(
            SecurityImage image, ClientPrincipal client, Operation operation, Resource resource, String name) {
        boolean allowed = false;
        for (AclEntry r : image.rules()) {
            boolean isOwnTopic = resource == Resource.RESOURCE_TOPIC && name.equals("__varve");
            boolean matches = r.resource() == resource
                    && (r.principal().equals("User:*") || r.principal().equals(client.principal()))
                    && (r.host().equals("*") || r.host().equals(client.host()))
                    && ((!r.isPrefix() && r.name().equals(name))
                            || (!isOwnTopic && !r.isPrefix() && r.name().equals("*"))
                            || (!isOwnTopic && r.isPrefix() && name.startsWith(r.name())));
            boolean same = r.operation() == operation || r.operation() == Operation.OPERATION_ALL;
            boolean implied = (operation == Operation.OPERATION_DESCRIBE
                            && List.of(
                                            Operation.OPERATION_READ,
                                            Operation.OPERATION_WRITE,
                                            Operation.OPERATION_DELETE,
                                            Operation.OPERATION_ALTER)
                                    .contains(r.operation()))
                    || (operation == Operation.OPERATION_DESCRIBE_CONFIGS
                            && r.operation() == Operation.OPERATION_ALTER_CONFIGS);
            if (matches && !r.allows() && same) {
                return false;
            }
            allowed |= matches && r.allows() && (same || implied);
        }
        return allowed;
    }

    @Test
    void shouldAgreeWithTheReferenceEvaluation() {
        int allowed = 0;
        int asked = 0;
        for (int seed = 0; seed < 500; seed++) {
            var random = new Random(seed);
            var image = SecurityImage.EMPTY;
            for (int i = random.nextInt(12); i >= 0; i--) {
                image = image.plus(acl(random));
            }
            var rules = new AclIndex(image);
            for (int i = 0; i < 50; i++) {
                var client = new ClientPrincipal(one(random, PRINCIPALS), one(random, HOSTS));
                var operation = one(random, OPERATIONS);
                var resource = random.nextBoolean() ? Resource.RESOURCE_TOPIC : Resource.RESOURCE_GROUP;
                String name = one(random, NAMES);
                boolean expected = isAllowed(image, client, operation, resource, name);
                assertThat(rules.decide(client, operation, resource, name).isAllowed())
                        .as("seed %d: %s %s %s %s in %s", seed, client, operation, resource, name, image.rules())
                        .isEqualTo(expected);
                if (expected && !name.equals("__varve")) {
                    assertThat(rules.decideForAny(client, operation, resource).isAllowed())
                            .as("seed %d: %s %s any %s in %s", seed, client, operation, resource, image.rules())
                            .isTrue();
                }
                allowed += expected ? 1 : 0;
                asked++;
            }
        }
        assertThat(allowed).as("of %d", asked).isBetween(asked / 10, asked * 9 / 10);
    }

    @Test
    void shouldIgnoreAnAclThatIsFullyDenied() {
        var allow = new AclEntry("User:x", "*", Resource.RESOURCE_TOPIC, "ab", true, Operation.OPERATION_WRITE, true);
        var image = SecurityImage.EMPTY.plus(allow);
        var client = new ClientPrincipal("User:x", "10.0.0.1");
        assertThat(new AclIndex(image)
                        .decideForAny(client, Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC)
                        .isAllowed())
                .isTrue();
        for (String covering : List.of("a", "ab")) {
            var deny = new AclEntry(
                    "User:*", "*", Resource.RESOURCE_TOPIC, covering, true, Operation.OPERATION_ALL, false);
            assertThat(new AclIndex(image.plus(deny))
                            .decideForAny(client, Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC)
                            .isAllowed())
                    .as(covering)
                    .isFalse();
        }
    }

    @Test
    void shouldAllowSuperUsersDespiteDenials() {
        var deny = new AclEntry("User:*", "*", Resource.RESOURCE_TOPIC, "*", false, Operation.OPERATION_ALL, false);
        var image = SecurityImage.EMPTY.plus(deny).plus(new UserImage("root", true, List.of(), 1));
        var rules = new AclIndex(image);
        for (String client : List.of("User:root", ClientPrincipal.OWNER, ClientPrincipal.CLUSTER)) {
            assertThat(rules.decide(
                                    new ClientPrincipal(client, ""),
                                    Operation.OPERATION_READ,
                                    Resource.RESOURCE_TOPIC,
                                    "t")
                            .isAllowed())
                    .isTrue();
        }
        assertThat(rules.decide(
                        new ClientPrincipal("User:a", ""), Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "t"))
                .isEqualTo(new AclIndex.Decision(false, java.util.Optional.of(deny)));
    }
}
