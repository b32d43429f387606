// SPDX-License-Identifier: Apache-2.0
/**
 * The node's side of OpenID Connect: the provider's metadata and signing keys, and the one check of JSON Web Tokens that all protocols
 * share. {@link io.varve.broker.oidc.OidcProvider} is the entry point. This package neither audits nor authorizes.
 */
@NullMarked
package io.varve.broker.oidc;

import org.jspecify.annotations.NullMarked;
