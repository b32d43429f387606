// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What a node provides so that its controller can heal the cluster.
 *
 * @param planner asks for the sizes of the logs and runs the planner, without blocking the caller
 * @param steady how long no node must have started or stopped before healing acts
 * @param status receives, on the controller's loop, each change of what healing does or waits for; an empty text for nothing
 */
public record HealingSupport(
        Function<PlanTask, CompletableFuture<Plan>> planner, Duration steady, Consumer<String> status) {}
