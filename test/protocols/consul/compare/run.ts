/** Sends the same calls to two servers, one call at a time, and reports differing responses. */
import type { Deployment } from './deployment.js';
import { differences, explanation } from './differences.js';
import type { Expected } from './expected.js';
import type { Round } from './random/rounds.js';
import type { Call } from './script.js';
import { type CallResult, Side } from './side.js';

/** How many characters of a response body are printed. */
const maxBodyChars = 600;
/** How many characters of a crashed server's output are printed. */
const maxOutputChars = 4_000;

export interface CompareOptions {
  /** Variables that calls can reference with `$`. */
  readonly variables: Readonly<Record<string, string>>;
  readonly print: (line: string) => void;
  /** Also reports intentional differences and differences in error wording. */
  readonly all?: boolean;
  /** Prints every call with the two status codes. */
  readonly trace?: boolean;
}

export interface ResponseComparison {
  readonly calls: number;
  /** One report for each call whose responses differ. */
  readonly differences: readonly string[];
  /** An entry of expected.ts, once for each call that it applied to. */
  readonly explained: readonly Expected[];
}

export class Comparer {
  private calls = 0;
  private readonly found: string[] = [];
  private readonly explained: Expected[] = [];

  private constructor(
    private readonly sides: readonly [Side, Side],
    private readonly options: CompareOptions,
  ) {}

  static async of(servers: readonly [Deployment, Deployment], options: CompareOptions): Promise<Comparer> {
    const [first, second] = await Promise.all(servers.map((server) => Side.connect(server, options.variables)));
    if (!first || !second) throw new Error('a comparison needs two servers');
    return new Comparer([first, second], options);
  }

  get result(): ResponseComparison {
    return { calls: this.calls, differences: this.found, explained: this.explained };
  }

  /** @param area the label printed with each difference */
  async run(area: string, calls: readonly Call[]): Promise<void> {
    for (const call of calls) await this.compare(area, call);
  }

  /**
   * Stops as soon as the servers may hold different data, because every later difference could follow from that one.
   */
  async runRound(area: string, { calls, cleanup }: Round): Promise<void> {
    for (const side of this.sides) side.forgetIndexes();
    for (const call of calls) if ((await this.compare(area, call)) === 'diverged') break;
    for (const call of cleanup) await Promise.all(this.sides.map((side) => tryCall(side, call, this.calls)));
  }

  close(): void {
    for (const side of this.sides) side.close();
  }

  private async compare(area: string, call: Call): Promise<'in step' | 'diverged'> {
    const number = ++this.calls;
    const results = await Promise.all(this.sides.map((side) => tryCall(side, call, number)));
    const [first, second] = results;
    if (!first || !second || first instanceof Error || second instanceof Error) {
      this.report(area, call, results, []);
      return 'diverged';
    }
    const { all = false, trace = false, print } = this.options;
    if (trace) print(`${first.answer.status} ${second.answer.status} ${call.text}`);
    const lines = differences(first.lines, second.lines, all);
    const bodies = { consul: first.answer.body, quorate: second.answer.body };
    const entries = lines.map((line) => explanation(call.text, line, bodies));
    for (const entry of new Set(entries)) if (entry) this.explained.push(entry);
    const unexpected = lines.filter((_, at) => !entries[at]);
    const shown = all ? lines : unexpected;
    if (shown.length > 0) this.report(area, call, results, shown);
    const wrote = [first, second].filter(({ answer }) => call.method !== 'GET' && answer.status === 200).length;
    const differs = entries.some((entry) => !entry || entry.diverges);
    return wrote === 1 || (wrote === 2 && differs) ? 'diverged' : 'in step';
  }

  private report(area: string, call: Call, results: readonly (CallResult | Error)[], lines: readonly string[]): void {
    const responses = results.map((one, i) => `  ${this.sides[i]?.server.name}: ${formatResponse(one)}`);
    const text = [`${area}: ${call.text}`, ...responses, ...lines.map((line) => `    ${line}`)].join('\n');
    this.found.push(text);
    this.options.print(text);
  }
}

/**
 * Returns the response or the error, because a server that fails one call may still handle the next.
 * @throws if the server is no longer listening
 */
async function tryCall(side: Side, call: Call, number: number): Promise<CallResult | Error> {
  try {
    return await side.run(call, number);
  } catch (error) {
    const { name, output } = side.server;
    if (error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED')
      throw new Error(`${name} is down; the call was ${call.text}\n${output.slice(-maxOutputChars)}`, { cause: error });
    return error instanceof Error ? error : new Error(String(error));
  }
}

function formatResponse(results: CallResult | Error): string {
  if (results instanceof Error) return results.message;
  const { status, headers, body } = results.answer;
  const text = body.trim().replaceAll(/\s*\n\s*/g, ' ');
  return `${status} ${headers['content-type'] ?? ''} ${text.length > maxBodyChars ? `${text.slice(0, maxBodyChars)}…` : text}`;
}
