// OrderWorkflow.cs for Dapr's JavaScript SDK. NODE_PATH must name a node_modules folder with @dapr/dapr.
const http = require("node:http");
const { WorkflowRuntime } = require("@dapr/dapr");

// Failures are recorded as fixtures, which must not contain this machine's paths.
Error.stackTraceLimit = 0;

const ReserveStock = async (_, item) => `1 ${item}`;

async function ChargeCard(_, item) {
    if (item === "gold") throw new Error("The card was declined.");
    return "paid";
}

async function* PackWorkflow(context, item) {
    return `parcel of ${yield context.callActivity(ReserveStock, "box")} with ${item}`;
}

async function* OrderWorkflow(context, order) {
    yield context.callActivity(ReserveStock, order.item);
    if (order.repeats > 0) {
        context.continueAsNew({ ...order, repeats: order.repeats - 1 }, true);
        return "";
    }

    yield context.createTimer(1);
    const parcel = yield context.callChildWorkflow(PackWorkflow, order.item, `${context.getWorkflowInstanceId()}-pack`);
    if (order.needsApproval) {
        context.setCustomStatus("awaiting approval");
        yield context.waitForExternalEvent("approval");
    }

    yield context.callActivity(ChargeCard, order.item);
    return parcel;
}

// The sidecar becomes healthy only once the application's port is open.
const app = new URL(process.env.ASPNETCORE_URLS);
http.createServer((_, response) => response.writeHead(404).end()).listen(app.port, app.hostname);

const sidecar = new URL(process.env.DAPR_GRPC_ENDPOINT);
new WorkflowRuntime({ daprHost: sidecar.hostname, daprPort: sidecar.port })
    .registerWorkflow(OrderWorkflow).registerWorkflow(PackWorkflow).registerActivity(ReserveStock).registerActivity(ChargeCard)
    .start();
