import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { Page } from '../../../docs/page.js';
import { type CallOptions, type GrpcCaller, methods, monitors, streams } from '../../grpc/calls.js';
import { ifPrompt } from '../expectations.js';
import type { Program } from '../program.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';
import { outcomesOf } from './counts.js';

interface Server {
  readonly program: Program;
  readonly caller: GrpcCaller;
}

/** The handler does not return during the scenario. */
const forever = 'ms=600000';
const each = { each: 'grpcServers' } as const;

let calls = 0;

/** Returns the codes in a row of the reference's table. */
function codesOf(outcome: 'Refused' | 'Failed'): number[] {
  const rows = new Page('docs/reference/libraries.md').section('gRPC servers').split('\n');
  const names = rows.find((row) => row.endsWith(`| ${outcome} |`))?.match(/(?<=`)[A-Z_]+(?=`)/g) ?? [];
  return names.map((name) => status[name as keyof typeof status]);
}

/** Cancels a call at least this long after its handler has started, and after its first response with `send`. */
async function abandon({ program, caller }: Server, afterMs: number, plan: string, options?: CallOptions) {
  const [leaving, mark] = [new AbortController(), `call=${++calls}x`];
  let ended: Promise<number> | undefined;
  const responded = new Promise<void>((onResponse) => {
    ended = caller.call(`${plan}&${mark}`, { ...options, signal: leaving.signal, onResponse });
  });
  await (plan.includes('send') ? responded : program.untilLogged(new RegExp(mark)));
  await pause(afterMs);
  leaving.abort();
  await ended;
}

/** Sends 22 calls, which is enough to learn from. With 260 ms, the disconnect threshold stays at 900 ms. */
async function warmUp({ caller }: Server, ms = 0): Promise<void> {
  for (let n = 0; n < 2; n++) await Promise.all(Array.from({ length: 11 }, () => caller.call(`ms=${ms}`)));
}

async function expectOutcomes(s: Stage, what: string, expected: Readonly<Record<string, number>>): Promise<void> {
  const { timed = 0, untimed = 0, refused = 0, failed = 0, hung = 0 } = expected;
  const calls = timed + untimed + refused + failed + hung;
  await s.expectCounts(calls, failed + hung, what);
  const { slow, ...outcomes } = outcomesOf(s);
  assert.deepEqual(outcomes, { calls, refused, hung, timed }, `${what}: ${JSON.stringify(outcomes)}`);
}

export const grpcCounts: readonly Scenario[] = [
  {
    ...each,
    name: 'every status has the outcome in the table, and health checks and reflection are not counted',
    covers: [
      'gRPC errors have HTTP status 200',
      '| `OK` |',
      '`INVALID_ARGUMENT`, `NOT_FOUND`',
      '`DATA_LOSS`',
      '`grpc.health.*`',
    ],
    async run(s) {
      const { caller } = await s.servingGrpc();
      const [refusals, failures] = [codesOf('Refused'), codesOf('Failed')];
      assert.equal(new Set([...refusals, ...failures]).size, 16, 'the table lacks a code');
      const send = async (codes: readonly number[], options?: CallOptions) => {
        for (const method of methods)
          for (const code of codes)
            for (const mode of code === status.OK ? ['plain'] : ['plain', 'abort'])
              assert.equal(await caller.call(`code=${code}&mode=${mode}`, { method, ...options }), code);
      };
      for (const service of monitors) await send([status.OK, status.UNAVAILABLE], { service });
      await send([status.OK]);
      await expectOutcomes(s, 'successes', { timed: 1, untimed: 3 });
      await send(refusals);
      await expectOutcomes(s, 'refusals', { refused: 8 * refusals.length });
      await send(failures);
      for (const method of methods) assert.equal(await caller.call('mode=throw', { method }), status.UNKNOWN);
      assert.equal(await caller.call('send=1&code=14', { method: 'ServerStream' }), status.UNAVAILABLE);
      await expectOutcomes(s, 'failures', { failed: 8 * failures.length + 5 });
    },
  },
  {
    ...each,
    name: 'a response that cannot be encoded is a failure',
    covers: [],
    except: ['Cannot see encoding errors'],
    async run(s) {
      const { caller } = await s.servingGrpc();
      assert.equal(await caller.call(''), status.OK);
      assert.notEqual(await caller.call('mode=invalid'), status.OK);
      await expectOutcomes(s, 'a valid response and an invalid one', { timed: 1, failed: 1 });
    },
  },
  {
    ...each,
    name: 'a unary call that is completed without a response is a failure',
    covers: [],
    among: ['grpc-java'],
    async run(s) {
      const { caller } = await s.servingGrpc();
      assert.notEqual(await caller.call('mode=invalid'), status.OK);
      await expectOutcomes(s, 'a missing response', { failed: 1 });
    },
  },
  {
    ...each,
    name: "a context's error counts as the status that the server sends for it",
    covers: [],
    among: ['grpc-go'],
    async run(s) {
      const { caller } = await s.servingGrpc();
      assert.equal(await caller.call('mode=context'), status.CANCELLED);
      await expectOutcomes(s, 'context.Canceled', { refused: 1 });
    },
  },
  {
    ...each,
    name: 'a unary call is hung at the limit, but a stream is not',
    covers: ['The table applies', 'A unary call without a response'],
    async run(s) {
      const server = await s.servingGrpc();
      await warmUp(server);
      await ifPrompt(() => expectOutcomes(s, 'fast calls', { timed: 22 }));
      void server.caller.call(forever);
      for (const method of streams) void server.caller.call(forever, { method });
      await Promise.all(methods.map((method) => server.caller.call('ms=6500', { method })));
      await ifPrompt(() => expectOutcomes(s, 'calls whose callers keep waiting', { hung: 2, untimed: 3 }));
    },
  },
  {
    ...each,
    name: 'a call is hung if its caller times out, but a stream counts only by its messages',
    covers: ['A streaming call is long-lived'],
    except: ['Cannot see cancellations'],
    async run(s) {
      const server = await s.servingGrpc();
      await warmUp(server, 260);
      const plans = [forever, 'mode=wait'];
      await Promise.all(['mode=wait', 'ms=1000', 'ms=1000&code=14'].map((plan) => abandon(server, 0, plan)));
      await server.caller.call('ms=1500');
      await ifPrompt(() => expectOutcomes(s, 'successes and early cancellations', { timed: 23 }));
      // These deadlines are below the disconnect threshold.
      await Promise.all([...plans, 'ms=1000'].map((plan) => server.caller.call(plan, { timeoutMs: 700 })));
      await Promise.all(plans.map((plan) => abandon(server, 1_200, plan)));
      await ifPrompt(() => expectOutcomes(s, 'deadlines and late cancellations', { hung: 5 }));
      await Promise.all(
        plans.flatMap((plan) => [
          ...streams.map((method) => abandon(server, 1_200, plan, { method })),
          ...streams.map((method) => server.caller.call(plan, { method, timeoutMs: 700 })),
          ...(['ServerStream', 'Bidi'] as const).map((method) => abandon(server, 0, `send=1&${plan}`, { method })),
        ]),
      );
      await expectOutcomes(s, 'streams whose callers have left', { untimed: 4 });
    },
  },
  {
    ...each,
    name: 'frequent early cancellations of slow calls are hung',
    covers: [],
    except: ['Cannot see cancellations'],
    async run(s) {
      const server = await s.servingGrpc();
      await warmUp(server, 260);
      for (let n = 0; n < 3; n++) await Promise.all([1, 2, 3, 4].map(() => abandon(server, 420, 'mode=wait')));
      await ifPrompt(() => expectOutcomes(s, 'short timeouts, from the tenth on', { timed: 22, hung: 3 }));
    },
  },
  {
    ...each,
    name: 'a handler that never ends is hung even if its caller leaves at once',
    covers: [],
    except: ['Cannot see handlers return'],
    async run(s) {
      const server = await s.servingGrpc();
      await warmUp(server, 260);
      await abandon(server, 0, `mode=stubborn&${forever}`);
      await ifPrompt(() => expectOutcomes(s, 'a hung handler', { timed: 22, hung: 1 }));
    },
  },
  {
    ...each,
    name: 'a caller that does not send its request is not counted',
    covers: [],
    except: ['Cannot see uploads'],
    async run(s) {
      const server = await s.servingGrpc();
      await warmUp(server);
      await server.caller.call('', { isStalled: true, timeoutMs: 6_000 });
      await ifPrompt(() => expectOutcomes(s, 'a stalled upload', { timed: 22 }));
    },
  },
  {
    ...each,
    name: 'calls that wait for a thread are hung too',
    covers: [],
    among: ['grpcio'],
    async run(s) {
      const server = await s.servingGrpc();
      await warmUp(server);
      // The guide's server has 32 threads.
      const send = (plan: string) => Array.from({ length: 40 }, () => server.caller.call(plan, { timeoutMs: 1_500 }));
      await Promise.all(send('ms=2500'));
      await ifPrompt(() => expectOutcomes(s, 'calls that were dropped from the queue', { timed: 22, hung: 40 }));
      await server.caller.call('', { service: monitors[0] });
      await Promise.all(send(forever));
      await ifPrompt(() => expectOutcomes(s, 'calls that stay in the queue', { hung: 40 }));
    },
  },
];
