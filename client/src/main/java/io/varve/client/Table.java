// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The latest value of each key of a topic. Create one with {@link VarveClient#table}. It keeps the values serialized, so each call returns
 * a new object.
 *
 * <pre>{@code
 * Table<String, Account> accounts = client.table("accounts", Serde.string(), json);
 * accounts.update("ann", account -> account.withdraw(70));
 * }</pre>
 */
public interface Table<K, V> extends KeyedState<K, V> {
    /**
     * Replaces a key's value, on the condition that no other writer has changed it. After a conflict, the function is called again with the
     * newer value, so it must have no side effects. The method returns the stored value once the table has it. The topic needs
     * {@code key.conditions=true}.
     *
     * @param change receives null for an absent key, and returns null to delete it. Its exception is passed on, after the table has made
     *     sure that the value was current
     * @throws VarveException if the update fails. With {@link Outcome#INDETERMINATE} it may be stored, but at most once
     */
    @Nullable
    V update(K key, UnaryOperator<@Nullable V> change);
}
