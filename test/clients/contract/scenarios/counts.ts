import assert from 'node:assert/strict';
import type { OutgoingHttpHeaders } from 'node:http';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { durationBucket } from '../../../../src/base/documents/outcomes.js';
import { expectSoon, ifPrompt } from '../expectations.js';
import type { Program } from '../program.js';
import { http2, type RequestOptions } from '../request.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

const monitorPaths = '/health /healthz /ready /readyz /livez /metrics /actuator/health/readiness /health/liveness';
const monitorAgents = [
  ...['quorate-health', 'kube-probe/1.30', 'Consul Health Check', 'Envoy/HC'],
  ...['Prometheus/3.0', 'ELB-HealthChecker/2.0', 'GoogleHC/1.0'],
];

/** The handler does not return during the scenario. */
const forever = 'ms=600000';
const longLived: readonly (readonly [path: string, headers?: OutgoingHttpHeaders])[] = [
  [`/?${forever}`, { accept: 'text/event-stream' }],
  [`/?${forever}`, { prefer: 'wait=60' }],
  [`/?${forever}`, { upgrade: 'websocket' }],
  [`/orders/poll?${forever}`],
  [`/watch/orders?${forever}`],
  [`/orders?wait=60s&${forever}`],
  [`/socket.io/?transport=polling&${forever}`],
];

/** HTTP/2 has no `Upgrade` header. */
const longLivedFor = ({ isHttp2 }: Program) => longLived.filter(([, headers]) => !(isHttp2 && headers?.upgrade));

let requests = 0;

/** Sends a request, and disconnects at least this long after its handler has started, and usually 100 ms later. */
async function abandon(
  program: Program,
  afterMs: number,
  path: string,
  headers?: OutgoingHttpHeaders,
  upload: Pick<RequestOptions, 'method' | 'body'> = {},
): Promise<void> {
  const [caller, mark] = [new AbortController(), `request=${++requests}x`];
  const response = program.request(`${path}&${mark}`, { headers, ...upload, signal: caller.signal });
  await program.untilLogged(new RegExp(mark));
  await pause(afterMs);
  caller.abort();
  await response;
}

/** Durations from 128 to 256 ms give a disconnect threshold of 512 ms, which leaves a busy host room on both sides. */
async function warmUp(program: Program, ms = 135): Promise<void> {
  for (let n = 0; n < 11; n++) await Promise.all([program.request(`/?ms=${ms}`), program.request(`/?ms=${ms}`)]);
}

/**
 * Gives the widest range in which a request is slow but its disconnect is early: from a few milliseconds to the highest
 * threshold, 900 ms. The threshold follows all 110 responses, but only the last 100 decide what is slow.
 */
async function warmUpForSlowDisconnects(program: Program): Promise<void> {
  const sendTen = (path: string) => Promise.all(Array.from({ length: 10 }, () => program.request(path)));
  await sendTen('/?ms=260');
  for (let n = 0; n < 10; n++) await sendTen('/');
}

/** Returns the outcomes since the last time. `slow` is the number of requests that took over a second. */
export function outcomesOf({ member }: Stage) {
  const { durations = [], ...rest } = member.takeOutcomes() ?? {};
  const from = (ms: number) => durations.slice(durationBucket(ms)).reduce((sum, count) => sum + count, 0);
  return { ...rest, timed: from(0), slow: from(1_024) };
}

export const counts: readonly Scenario[] = [
  {
    name: 'every request has one outcome, and one that takes far longer than usual is hung',
    covers: ['No response has started', 'The *limit*', 'a histogram', "A server's outgoing calls"],
    each: 'servers',
    isSlow: true,
    async run(s) {
      const [program] = await Promise.all([s.serving(), s.addServer('a')]);
      for (let n = 0; n < 22; n++) await program.request('/');
      for (const status of [401, 429, 503]) await program.request(`/?status=${status}`);
      await program.call(s.db);
      await s.expectCounts(26, 1, 'fast requests and a call');
      await ifPrompt(() => assert.deepEqual(outcomesOf(s), { calls: 26, refused: 2, hung: 0, timed: 22, slow: 0 }));

      void program.request(`/?${forever}`);
      for (const [path, headers] of longLivedFor(program)) void program.request(path, { headers });
      const paths = ['/?ms=2000', '/?ms=7000', '/poll?ms=7000', '/?mode=stream&ms=7000'];
      await Promise.all(paths.map((path) => program.request(path)));
      await ifPrompt(() => s.expectCounts(5, 2, 'requests whose callers keep waiting'));
      await ifPrompt(() => assert.deepEqual(outcomesOf(s), { calls: 5, refused: 0, hung: 2, timed: 2, slow: 2 }));

      await program.request('/?ms=6000');
      await s.expectCounts(1, 0, 'a duration that has become usual');
    },
  },
  {
    name: 'calls have outcomes',
    covers: ['and is refused if'],
    each: 'callers',
    async run(s) {
      const [program] = await Promise.all([s.watching(), s.addServer('a')]);
      for (const path of ['/', '/refuse', '/fail']) await program.call(s.db, path);
      await program.call(s.db, '/hang', 1_000);
      await s.expectCounts(4, 2, 'one call of each outcome');
      await ifPrompt(() => assert.deepEqual(outcomesOf(s), { calls: 4, refused: 1, hung: 1, timed: 1, slow: 0 }));
    },
  },
  {
    name: 'a server counts exceptions and server errors, but not health checks',
    covers: ['a status of 500 or more', 'Health checks and scrapes are not counted', '`/healthz`', 'The `User-Agent`'],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      for (const path of monitorPaths.split(' ')) assert.equal(await program.request(`${path}?status=503`), 503);
      for (const agent of monitorAgents) await program.request('/?status=503', { headers: { 'user-agent': agent } });
      await s.expectCounts(0, 0, 'health checks');
      for (const path of ['/', '/?status=404', '/health/records', '/?ms=1500']) await program.request(path);
      await s.expectCounts(4, 0, 'successes');
      for (const path of ['/?status=500', '/?status=503', '/?mode=throw']) await program.request(path);
      await s.expectCounts(3, 3, 'failures');
    },
  },
  {
    name: 'a stream is an error if its body fails, but not if its caller leaves',
    covers: ['after the response has started', 'also in the middle of the body'],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      await abandon(program, 1_500, '/?mode=stream&ms=3000');
      await s.expectCounts(1, 0, 'a stream whose caller has left');
      await program.request('/?mode=break', { signal: AbortSignal.timeout(5_000) });
      await s.expectCounts(1, 1, 'a body that fails');
    },
  },
  {
    name: 'requests that hang until their callers time out are errors',
    covers: ['even if the handler never returns', 'counted at most once'],
    except: ['Cannot see disconnects'],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      const hanging = [`/?${forever}`, `/?mode=wait&${forever}`, '/?ms=3000', `/pollution?await=1&${forever}`];
      await Promise.all([
        ...hanging.flatMap((path) => [abandon(program, 1_500, path), program.request('/?ms=3500')]),
        abandon(program, 1_500, `/?${forever}`, program.isHttp2 ? {} : { upgrade: 'h2c' }),
      ]);
      await ifPrompt(() => s.expectCounts(9, 5, 'five of nine requests hang'));
    },
  },
  {
    name: 'a fast server counts short timeouts as errors, but not early disconnects',
    covers: ['The *disconnect threshold*'],
    except: ['Cannot see disconnects'],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      await warmUp(program);
      const hanging = [`/?${forever}`, `/?mode=wait&${forever}`, '/?ms=2000'];
      await Promise.all(['/?mode=wait&ms=2000', '/?ms=2000'].map((path) => abandon(program, 0, path)));
      await ifPrompt(() => s.expectCounts(22, 0, 'successes and early disconnects'));
      await Promise.all([...hanging, `/poll?${forever}`].map((path) => abandon(program, 700, path)));
      await ifPrompt(() => s.expectCounts(3, 3, 'short timeouts and an abandoned long poll'));
    },
  },
  {
    name: 'after an early disconnect, a request is hung only if its handler never ends',
    covers: ['The caller disconnects sooner'],
    except: ['Cannot see disconnects'],
    each: 'servers',
    isSlow: true,
    async run(s) {
      const program = await s.serving();
      await warmUpForSlowDisconnects(program);
      const paths = ['/?ms=1500', '/?mode=wait&ms=1500', `/poll?${forever}`, `/?${forever}`];
      await Promise.all(paths.map((path) => abandon(program, 100, path)));
      // This outlasts the limit.
      await program.request('/poll?ms=5500');
      await ifPrompt(() => s.expectCounts(112, 1, 'a hung handler'));
    },
  },
  {
    name: 'a handler that never ends is hung even if its caller leaves at once',
    covers: [],
    except: ['Cannot see handlers return'],
    each: 'servers',
    isSlow: true,
    async run(s) {
      const program = await s.serving();
      await warmUp(program);
      await abandon(program, 0, `/?${forever}`);
      await abandon(program, 0, `/?${forever}`, { 'content-length': 1 }, { body: '.' });
      await ifPrompt(() => s.expectCounts(24, 2, 'hung handlers'));
    },
  },
  {
    name: 'frequent early disconnects are errors if the requests are slow, even if their handlers are canceled',
    covers: ['*Short timeouts*'],
    except: ['Cannot see disconnects'],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      // A short timeout then lies between 325 ms and the highest threshold, 900 ms. A busy host delays the disconnect.
      await warmUp(program, 260);
      for (let n = 0; n < 12; n++) await program.request('/?mode=wait&ms=260', { signal: AbortSignal.timeout(30) });
      await program.request('/?ms=260');
      await ifPrompt(() => s.expectCounts(23, 0, 'closed tabs'));
      for (let n = 0; n < 3; n++)
        await Promise.all([1, 2, 3, 4].map(() => abandon(program, 420, '/?mode=wait&ms=1500')));
      await ifPrompt(() => s.expectCounts(3, 3, 'short timeouts, from the tenth on'));
    },
  },
  {
    name: 'a request that hangs with its body unread is an error too',
    covers: ['has not read the body'],
    except: ['Cannot see disconnects'],
    each: 'servers',
    isSlow: true,
    async run(s) {
      const program = await s.serving();
      for (const size of [10, 50_000])
        await abandon(program, 1_500, `/?${forever}`, { 'content-length': size }, { body: '.'.repeat(size) });
      await ifPrompt(() => s.expectCounts(2, 2, 'hung requests with a body', 45_000));
    },
  },
  {
    name: 'a request that hangs after its body was decoded is an error',
    covers: [],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      await warmUp(program);
      const [path, headers, body] = [`/?mode=decode&${forever}`, { 'content-length': 7 }, '{"a":1}'];
      void program.request(path, { headers, body });
      await abandon(program, 700, path, headers, { body });
      await ifPrompt(() => s.expectCounts(24, 2, 'hung requests with a decoded body'));
    },
  },
  {
    name: 'a slow upload of unknown length is not hung, but its handler can be',
    covers: ['is reading its upload'],
    each: 'servers',
    among: [http2],
    isSlow: true,
    async run(s) {
      const program = await s.serving();
      await warmUp(program);
      /** Sends a part, and the rest after the limit. */
      async function* slowly(first: string, rest: string) {
        if (first) yield first;
        yield await pause(6_500, rest);
      }
      const uploads = [slowly('{"a"', ':1}'), slowly('', '{"a":1}')].map((parts) =>
        program.request('/?mode=decode', { method: 'POST', body: Readable.from(parts) }),
      );
      const upload = () => ({ method: 'POST', body: Readable.from(['{"a":1}']) });
      void program.request(`/?mode=decode&${forever}`, upload());
      await abandon(program, 700, `/?mode=decode&${forever}`, {}, upload());
      assert.deepEqual(await Promise.all(uploads), [200, 200]);
      await ifPrompt(() => s.expectCounts(26, 2, 'two slow uploads and two hung handlers', 45_000));
    },
  },
  {
    name: 'early disconnects and abandoned long polls are not counted',
    covers: ['from a long-lived request', 'is *long-lived*'],
    except: ['Cannot see disconnects'],
    each: 'servers',
    async run(s) {
      const program = await s.serving();
      const early = ['/?ms=1500', '/?mode=wait&ms=1500', '/?ms=1500&status=502'];
      await Promise.all([...early.map((path) => abandon(program, 0, path)), program.request('/?ms=2000')]);
      await ifPrompt(() => s.expectCounts(1, 0, 'early disconnects and a success'));
      const upload = abandon(program, 1_500, '/?mode=read', { 'content-length': 100 });
      const polls = longLivedFor(program).map((request) => abandon(program, 1_500, ...request));
      await Promise.all([...polls, upload, program.request('/poll?ms=3000')]);
      await s.expectCounts(1, 0, 'an abandoned upload, abandoned long polls and a completed one');
    },
  },
  {
    name: 'requests that hang for 35 s are errors, but not streams, long polls or early disconnects',
    covers: [],
    only: 'Cannot see disconnects',
    each: 'servers',
    isSlow: true,
    async run(s) {
      const program = await s.serving();
      await Promise.all(longLivedFor(program).map((request) => abandon(program, 0, ...request)));
      const hanging = [`/?${forever}`, '/?ms=37000'].map((path) => abandon(program, 1_500, path));
      await Promise.all([...hanging, program.request('/?mode=stream&ms=38000')]);
      await ifPrompt(() => s.expectCounts(3, 2, 'two hung requests and a stream'));
      await Promise.all([abandon(program, 0, '/?ms=300'), program.request('/?ms=1000')]);
      await program.run('close', {});
      await ifPrompt(() => assert.equal(s.member.counts.errors, 0, 'an early disconnect is an error'));
    },
  },
  {
    name: 'a WSGI body is closed exactly once',
    covers: ['`close()` is always called'],
    each: 'servers',
    among: ['hidden socket'],
    async run(s) {
      const program = await s.serving();
      for (const path of ['/', '/lazy']) {
        await program.request(`${path}?mode=plain`);
        await program.request(`${path}?mode=break`);
        await abandon(program, 300, `${path}?mode=stream&${forever}`);
      }
      await s.expectCounts(6, 2, 'bodies that end, fail and are abandoned');
      await expectSoon(() => assert.equal(program.log().match(/closed the body of mode/g)?.length, 6));
    },
  },
  {
    name: 'calls to services are counted, and a timeout is an error',
    covers: ['A call to a service hangs'],
    each: 'callers',
    async run(s) {
      await Promise.all([s.addServer('a'), s.add('refusing', { service: 'web' })]);
      const program = await s.watching();
      for (const path of ['/', '/', '/fail']) await program.call(s.db, path);
      await program.call(s.web);
      await s.expectCounts(4, 2, 'two successes, a server error and a refusal');
      await program.call(s.db, '/hang', 1_000);
      await s.expectCounts(1, 1, 'a timeout');
    },
  },
  {
    name: "the program's own counts are reported, at the latest when it closes",
    covers: ['reports other work'],
    async run(s) {
      const program = await s.watching();
      await program.run('count', { calls: 5, errors: 2 });
      await s.expectCounts(5, 2, 'counts');
      await program.run('count', { calls: 7, errors: 1 });
      await program.end('orderly');
      await expectSoon(() => assert.deepEqual(s.member.counts, { calls: 7, errors: 1 }));
    },
  },
];
