// SPDX-License-Identifier: Apache-2.0
// The OpenID provider of dev/interop/sso-run. Arguments: port, token lifetime in seconds, the console's URL.
// Each line of its input is rotate, down or up. Its login page logs in ann without asking.
const { generateKeyPairSync, randomUUID } = require("node:crypto");
const { createServer } = require("node:http");
const { createInterface } = require("node:readline");
const { Provider } = require("oidc-provider");

const [port, lifetime, consoleUrl] = process.argv.slice(2);
const keys = [];
const stored = new Map(); // It outlasts a rotation, which replaces the provider.
const adapter = (model) => ({
  upsert: async (id, value) => stored.set(model + id, value).set(`${model}uid${value.uid}`, value),
  find: async (id) => stored.get(model + id),
  findByUid: async (uid) => stored.get(`${model}uid${uid}`),
  consume: async (id) => Object.assign(stored.get(model + id), { consumed: Math.floor(Date.now() / 1000) }),
  destroy: async (id) => stored.delete(model + id),
  revokeByGrantId: async () => {},
});
const client = (id, more) => ({ client_id: id, client_secret: "secret", ...more });
let provider;

function rotate() {
  const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });
  keys.unshift({ ...key, kid: randomUUID() });
  provider = new Provider(`http://127.0.0.1:${port}`, {
    adapter,
    jwks: { keys: [...keys] },
    cookies: { keys: ["for this run only"] },
    clients: [
      client("app", { grant_types: ["client_credentials"], response_types: [] }),
      client("console", { grant_types: ["authorization_code", "refresh_token"], redirect_uris: [consoleUrl] }),
    ],
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
    ttl: { ClientCredentials: Number(lifetime), IdToken: Number(lifetime) },
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: {
        defaultResource: (_, asking) => (asking.clientId === "app" ? "urn:varve" : undefined),
        getResourceServerInfo: () => ({ scope: "varve", audience: "varve", accessTokenFormat: "jwt" }),
      },
    },
  });
}

async function logIn(request, response) {
  const grant = new provider.Grant({ accountId: "ann", clientId: "console" });
  grant.addOIDCScope("openid profile email offline_access");
  const result = { login: { accountId: "ann" }, consent: { grantId: await grant.save() } };
  await provider.interactionFinished(request, response, result);
}

const server = createServer((request, response) =>
  request.url.startsWith("/interaction/") ? logIn(request, response) : provider.callback()(request, response),
);
const up = () => server.listen(Number(port), "127.0.0.1");
const down = () => server.close().closeAllConnections();
rotate();
up();
createInterface({ input: process.stdin }).on("line", (line) => ({ rotate, up, down })[line]());
