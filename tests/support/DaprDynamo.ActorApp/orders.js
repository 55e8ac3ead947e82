// The order, waiting and growing workflows for Dapr's JavaScript SDK. NODE_PATH must name a node_modules folder with @dapr/dapr.
const fs = require("node:fs");
const http = require("node:http");
const { WorkflowRuntime } = require("@dapr/dapr");
const { OrchestrationRuntimeContext } = require("@dapr/dapr/workflow/engine/context/OrchestrationRuntimeContext");

// SDK 3.19 gives each activity a random ID, and ignores a result with another one. But Dapr dispatches activities before it saves their
// turn, and keeps only the first result. So after a failed save, the repeated turn has new IDs, and the workflow can wait forever.
OrchestrationRuntimeContext.prototype.getTaskExecutionId = () => undefined;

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

// The SDK passes an input of 0 as undefined.
const AddOne = async (_, count) => (count ?? 0) + 1;

async function PassGate(_, gate) {
    while (!fs.existsSync(gate)) await new Promise((resolve) => setTimeout(resolve, 100));
    return true;
}

async function* WaitingWorkflow(context, wait) {
    const waiting = {
        event: () => context.waitForExternalEvent("go"),
        timer: () => context.createTimer(20),
        activity: () => context.callActivity(PassGate, wait.gate),
        child: () => context.callChildWorkflow(WaitingWorkflow, { ...wait, for: "activity" }, `${context.getWorkflowInstanceId()}-child`),
    }[wait.for]?.();
    let count = 0;
    while (count < (wait.for === "steps" ? 3 : 1)) count = yield context.callActivity(AddOne, count);
    context.setCustomStatus("waiting");
    if (waiting) yield waiting;
    return yield context.callActivity(AddOne, count);
}

const Fill = async (_, size) => "x".repeat(size);

async function* GrowingWorkflow(context, growth) {
    let sum = 0;
    for (let step = 0; step < growth.steps; step++) sum += (yield context.callActivity(Fill, growth.size)).length;
    if (growth.repeats > 0) {
        context.continueAsNew({ ...growth, steps: Math.floor(growth.steps / 2), repeats: growth.repeats - 1 }, true);
        return 0;
    }

    for (let received = 0; received < growth.events; received++) {
        context.setCustomStatus(`${sum}`);
        sum += yield context.waitForExternalEvent("add");
    }

    return sum;
}

// The sidecar becomes healthy only once the application's port is open.
const app = new URL(process.env.ASPNETCORE_URLS);
http.createServer((_, response) => response.writeHead(404).end()).listen(app.port, app.hostname);

const sidecar = new URL(process.env.DAPR_GRPC_ENDPOINT);
new WorkflowRuntime({ daprHost: sidecar.hostname, daprPort: sidecar.port })
    .registerWorkflow(OrderWorkflow).registerWorkflow(PackWorkflow).registerActivity(ReserveStock).registerActivity(ChargeCard)
    .registerWorkflow(WaitingWorkflow).registerActivity(AddOne).registerActivity(PassGate)
    .registerWorkflow(GrowingWorkflow).registerActivity(Fill)
    .start();
