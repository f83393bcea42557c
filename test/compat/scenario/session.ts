/** Sends HTTP requests and runs command lines against one member, and keeps a transcript of the results. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { wordsOf } from '../../support/words.js';
import { expectEqual } from '../checks.js';
import type { MixedCluster } from '../mixed-cluster.js';
import { run } from '../processes.js';
import type { Raw } from '../raw.js';
import type { Release } from '../releases.js';
import { request } from '../request.js';
import { patient, rejectedAsSlow, retryIfStarved, timeLimitsOf } from '../slow-host.js';

interface HttpOptions {
  readonly status?: number;
  readonly token?: string;
  /** `user:password` */
  readonly login?: string;
  /** Stops reading a stream after this many lines. */
  readonly lines?: number;
  readonly headers?: Readonly<Record<string, string>>;
}

export class Session {
  /** Results by request or command line, with `{name}` placeholders intact so that two runs can be compared. */
  readonly transcript = new Map<string, unknown>();
  /** Method and path of every HTTP request sent. */
  readonly requests: string[] = [];
  readonly address: string;

  /** @param values replaces `{name}` in requests and command lines: ids and secrets that earlier results returned */
  constructor(
    private readonly command: readonly string[],
    private readonly cluster: MixedCluster,
    private readonly member: string,
    readonly values = new Map<string, string>(),
  ) {
    this.address = cluster.address(member);
  }

  /**
   * Returns the response body, parsed if it is JSON. Throws if the status is not the expected one.
   * @param route such as `GET /v1/kv/a`
   */
  async http(
    route: string,
    body?: object | string,
    { status = 200, token, login, lines, headers: given }: HttpOptions = {},
  ): Promise<unknown> {
    const [method = '', path = ''] = this.fill(route).split(' ');
    const authorization = token ? `Bearer ${this.fill(token)}` : login && `Basic ${btoa(login)}`;
    // The etcd gateway would give up after 7 s.
    const deadline = path.startsWith('/v3/') && { 'grpc-timeout': '60S' };
    const headers = { accept: 'application/json', ...deadline, ...(authorization && { authorization }), ...given };
    const response = await retryIfStarved(route, timeLimitsOf(method), async () => {
      const received = await request(this.address, { method, path, body, lines, headers });
      expectEqual(received.status, status, `${route}: ${received.text.slice(0, 300)}: status`);
      return received;
    });
    this.requests.push(`${method} ${path.split('?')[0]}`);
    const parsed = parse(response.text);
    this.note(route, { type: response.type, body: parsed });
    return parsed;
  }

  /** Returns standard output, parsed if it is JSON. Throws if the exit code is not the expected one. */
  async cli(line: string, { code = 0, endpoints = this.address } = {}): Promise<unknown> {
    const cwd = this.cluster.directory;
    // XDG_CONFIG_HOME keeps the scenario's contexts out of the user's own file.
    const options = { cwd, env: { QUORATE_ENDPOINTS: endpoints, XDG_CONFIG_HOME: cwd } };
    const parsed = await retryIfStarved(`quorate ${line}`, rejectedAsSlow, async () => {
      const ran = await run([...this.command, ...wordsOf(`${patient} ${this.fill(line)}`)], options);
      expectEqual(ran.code, code, `quorate ${line}: ${(ran.errors || ran.output).slice(-300)}: exit code`);
      return parse(ran.output);
    });
    // Output without --json is for people, and may change.
    if (line.includes('--json')) this.note(`quorate ${line}`, parsed);
    return parsed;
  }

  /** The release under test. */
  get release(): Release {
    return this.cluster.versions.release;
  }

  /** A gRPC client for the member. */
  get raw(): Raw {
    return this.cluster.raw(this.member);
  }

  get nacosAddress(): string {
    const address = this.cluster.members.find(({ name }) => name === this.member)?.nacos;
    if (address === undefined) throw new Error(`${this.member} has no Nacos address: use scenarioMembers()`);
    return address;
  }

  /** Writes a file to the directory in which command lines run. */
  writeFile(name: string, text: string): void {
    const file = join(this.cluster.directory, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o600 });
  }

  /** Adds a result to the transcript. */
  note(name: string, result: unknown): void {
    let unique = name;
    for (let count = 2; this.transcript.has(unique); count++) unique = `${name} (${count})`;
    this.transcript.set(unique, result);
  }

  fill(text: string): string {
    return text.replaceAll(/\{(\w+)\}/g, (placeholder, name: string) => this.values.get(name) ?? placeholder);
  }
}

/** Parses JSON or JSON Lines, and returns any other text unchanged. */
function parse(text: string): unknown {
  for (const parser of [JSON.parse, parseLines]) {
    try {
      return parser(text);
    } catch {
      // Try the next format.
    }
  }
  return text;
}

function parseLines(text: string): unknown[] {
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}
