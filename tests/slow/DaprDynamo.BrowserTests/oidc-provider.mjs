// npm's oidc-provider on loopback, with one client and a few claims. Everything else is at its default, including the sign-in pages.
// Usage: node oidc-provider.mjs PORT REDIRECT_URI CLIENT_SECRET [CLIENT_AUTH_METHOD]
import Provider from "oidc-provider";

const [port, redirectUri, secret, onlyAuthMethod] = process.argv.slice(2);
const provider = new Provider(`http://127.0.0.1:${port}`, {
    clients: [{ client_id: "portal", client_secret: secret, redirect_uris: [redirectUri] }],
    claims: { profile: ["name"], groups: ["groups"] },
    findAccount: (_, sub) => ({
        accountId: sub,
        claims: () => ({ sub, name: `Name of ${sub}`, groups: sub === "admin" ? ["staff", "dba"] : ["staff"] }),
    }),
    ...(onlyAuthMethod && { clientAuthMethods: [onlyAuthMethod] }),
});

// The default pages import a web font. Keep the browser on loopback.
provider.use(async (context, next) => {
    await next();
    context.set("Content-Security-Policy", "default-src 'self' 'unsafe-inline'");
});
provider.listen(Number(port), "127.0.0.1", () => console.log("ready for sign-ins"));
