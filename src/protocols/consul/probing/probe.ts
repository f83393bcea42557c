import { parseAddress } from '../../../base/address.js';
import { GrpcProbe } from '../../../health/grpc-probe.js';
import type { Guard, Probe, ProbeResult } from '../../../health/probe.js';
import { TcpProbe } from '../../../health/tcp-probe.js';
import type { CheckDefinition, CheckStatus } from '../../../model/agent-record.js';

export interface Finding {
  /** unable: this member could not look, which says nothing about the service. */
  readonly status: CheckStatus | 'unable';
  readonly output: string;
}

export interface AgentProbe {
  /**
   * Probes once, and calls back in a later turn unless it was aborted.
   * @param guard must wrap every callback that the probe schedules
   * @returns a function that aborts the probe
   */
  run(done: (finding: Finding) => void, guard: Guard): () => void;
}

/** For a check that cannot be run: it is always critical. */
export function failingProbe(output: string): AgentProbe {
  return {
    run(done, guard) {
      const later = setImmediate(guard(() => done({ status: 'critical', output })));
      return () => clearImmediate(later);
    },
  };
}

/** One that tells only whether it works, in words of its own. */
export class PlainProbe implements AgentProbe {
  constructor(
    private readonly probe: Probe,
    private readonly what: string,
  ) {}

  run(done: (finding: Finding) => void, guard: Guard): () => void {
    return this.probe.run((result) => {
      this.probe.close();
      done(findingOf(result, this.what));
    }, guard);
  }
}

function findingOf(result: ProbeResult, what: string): Finding {
  if (result.kind === 'passed') return { status: 'passing', output: `${what}: Success` };
  return { status: result.kind === 'failed' ? 'critical' : 'unable', output: `${what}: ${result.why}` };
}

const timing = { intervalMs: 0, timeoutMs: 0, rise: 1, fall: 1 };

export function connectionProbe({ tcp, grpc, tls = false }: CheckDefinition): AgentProbe {
  if (tcp === undefined && grpc === undefined) return failingProbe('UDP and H2PING checks are not supported');
  const [target = '', ...service] = (tcp ?? grpc ?? '').split('/');
  const address = parseAddress(target);
  if (!address) return failingProbe(`invalid address ${JSON.stringify(target)}: expected host:port`);
  if (tcp !== undefined)
    return new PlainProbe(new TcpProbe({ ...timing, ...address, kind: 'tcp' }), `TCP connect ${target}`);
  const check = { ...timing, ...address, kind: 'grpc', service: service.join('/'), tls } as const;
  return new PlainProbe(new GrpcProbe(check), `gRPC check ${target}`);
}
