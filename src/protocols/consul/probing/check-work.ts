import type { Boundary } from '../../../base/faults.js';
import { CheckLoop } from '../../../health/check-loop.js';
import type { Clock } from '../../../health/clock.js';
import type { Gate } from '../../../health/gate.js';
import { type Probe, type ProbeResult, passed, unguarded } from '../../../health/probe.js';
import type { Work } from '../../../health/shares.js';
import { current } from '../../../instances/range-query.js';
import type { CheckRecord } from '../../../model/agent-record.js';
import type { Replica } from '../../../replica/types.js';
import type { CheckWriter } from '../check-writer.js';
import { ttlKey } from '../names.js';
import { AliasProbe } from './alias-probe.js';
import { type AgentProbe, connectionProbe, type Finding, failingProbe } from './probe.js';
import { StatusCounter } from './status-counter.js';
import { UrlProbe } from './url-probe.js';

const aliasIntervalMs = 1_000;
const aliasTimeoutMs = 1_000;
/** How often storing the critical status of an invalid check is retried. */
const invalidIntervalMs = 60_000;

/** One check, while this member looks after it. */
export class CheckWork implements Work {
  private loop: CheckLoop | undefined;
  private begun = false;
  private writing = false;
  private stopTimer: () => void = () => {};

  constructor(
    readonly node: string,
    private check: CheckRecord,
    private readonly writer: CheckWriter,
    private readonly clock: Clock,
    private readonly gate: Gate,
    private readonly replica: Replica,
    private readonly boundary: Boundary,
  ) {}

  /** It was written again. False: this is another check now. */
  takes(node: string, check: CheckRecord): boolean {
    if (node !== this.node || JSON.stringify(check.definition) !== JSON.stringify(this.check.definition)) return false;
    const changed = check.status !== this.check.status || check.changedAtMs !== this.check.changedAtMs;
    this.check = check;
    if (changed && this.begun) this.awaitEnd();
    return true;
  }

  begin(): void {
    this.begun = true;
    const { definition = {}, id, reportedAtMs, problem } = this.check;
    this.awaitEnd();
    if (definition.ttlMs !== undefined) {
      if (!current(this.replica.machine, ttlKey(this.node, id))) this.onLapsed();
      return;
    }
    const intervalMs = definition.intervalMs ?? (problem === undefined ? aliasIntervalMs : invalidIntervalMs);
    const probe = new Remembering(this.probe());
    const counter = new StatusCounter(definition);
    const timing = {
      host: '',
      port: 0,
      rise: 1,
      fall: 1,
      intervalMs,
      timeoutMs: definition.timeoutMs ?? aliasTimeoutMs,
    };
    const onResult = (result: ProbeResult): void => {
      const finding = probe.finding ?? { status: 'critical', output: result.kind === 'failed' ? result.why : '' };
      if (finding.status === 'unable') return;
      const status = counter.add(finding.status);
      if (status !== undefined) this.report(status, finding.output);
    };
    this.loop = new CheckLoop({
      check: { ...timing, kind: 'tcp' },
      probe,
      clock: this.clock,
      gate: this.gate,
      boundary: this.boundary,
      subject: `check ${id} of node ${this.node}`,
      onResult,
    });
    // One that nothing is known of is looked at once.
    this.loop.start(reportedAtMs === undefined ? 0 : this.clock.random() * intervalMs);
  }

  end(): void {
    this.begun = false;
    this.stopTimer();
    this.loop?.stop();
    this.loop = undefined;
  }

  /** The lease is over on which the service has to tell it. */
  onLapsed(): void {
    if (this.begun && this.check.status !== 'critical') this.writer.lapsed(this.node, this.check.id);
  }

  private report(status: CheckRecord['status'], output: string): void {
    // What is known need not be written; and what is being written is looked at again with the next result.
    if (
      this.writing ||
      !this.begun ||
      (status === this.check.status && this.check.reportedAtMs !== undefined && output === this.check.output)
    )
      return;
    this.writing = true;
    this.writer.report(this.node, this.check.id, status, output, () => {
      this.writing = false;
    });
  }

  /** A service may not be critical for ever. */
  private awaitEnd(): void {
    this.stopTimer();
    const { definition, status, changedAtMs, id } = this.check;
    const afterMs = definition?.deregisterAfterMs;
    if (afterMs === undefined || status !== 'critical') return;
    const leftMs = Math.max(0, changedAtMs + afterMs - this.clock.wallMs());
    // A timer may be early by a millisecond; and if writing fails, the next one comes in time.
    this.stopTimer = this.clock.after(leftMs + 10, () => {
      this.writer.removeCritical(this.node, id, afterMs);
      this.stopTimer = this.clock.after(afterMs, () => this.awaitEnd());
    });
  }

  private probe(): AgentProbe {
    const { definition = {}, problem, output = '' } = this.check;
    if (problem !== undefined) return failingProbe(output);
    const { http } = definition;
    if (http !== undefined) return new UrlProbe({ ...definition, http });
    if (definition.aliasService !== undefined || definition.aliasNode !== undefined)
      return new AliasProbe(definition, this.node, () => this.replica.machine);
    return connectionProbe(definition);
  }
}

/** As the loop wants a probe: what was found is more than whether it works. */
class Remembering implements Probe {
  finding: Finding | undefined;

  constructor(private readonly probe: AgentProbe) {}

  run(done: (result: ProbeResult) => void, guard = unguarded): () => void {
    this.finding = undefined;
    return this.probe.run((finding) => {
      this.finding = finding;
      done(passed);
    }, guard);
  }

  close(): void {}
}
