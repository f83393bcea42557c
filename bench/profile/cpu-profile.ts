/** Summarizes a V8 CPU profile into the self and total time of each function. */
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../', import.meta.url));

export interface CpuProfile {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number };
    readonly children?: readonly number[];
  }[];
  readonly samples: readonly number[];
  /** Microseconds before each sample. */
  readonly timeDeltas: readonly number[];
}

export interface FunctionTime {
  /** "name file:line" */
  readonly name: string;
  readonly file: string;
  /** Milliseconds in the function itself, excluding callees. */
  readonly self: number;
  /** Milliseconds including callees. Recursion counts once. */
  readonly total: number;
}

export interface Summary {
  readonly functions: readonly FunctionTime[];
  /** Self time by file. */
  readonly files: ReadonlyMap<string, number>;
  /** Milliseconds in total, idle, and in garbage collection. */
  readonly whole: number;
  readonly idle: number;
  readonly garbage: number;
}

export function summarize(profile: CpuProfile): Summary {
  const nodes = new Map(profile.nodes.map((node) => [node.id, node]));
  const selfOf = new Map<number, number>();
  for (const [i, id] of profile.samples.entries())
    selfOf.set(id, (selfOf.get(id) ?? 0) + (profile.timeDeltas[i] ?? 0) / 1_000);
  const functions = new Map<string, { name: string; file: string; self: number; total: number }>();
  const files = new Map<string, number>();

  /**
   * Adds a node and its descendants, and returns their time. `callers` is the current stack, so that recursion counts
   * once.
   */
  const visit = (id: number, callers: Set<string>, caller: string): number => {
    const node = nodes.get(id);
    if (!node) return 0;
    const { functionName, url, lineNumber } = node.callFrame;
    const file = fileName(url);
    // Native functions have no name, so identify them by their caller.
    const native = file === '' && functionName === '';
    const place = native ? `called by ${caller}` : file === '' ? '' : `${file}:${lineNumber + 1}`;
    const name = `${native ? '(native)' : functionName || '(anonymous)'} ${place}`.trim();
    const self = selfOf.get(id) ?? 0;
    const outermost = !callers.has(name);
    callers.add(name);
    let total = self;
    for (const child of node.children ?? []) total += visit(child, callers, name);
    if (outermost) callers.delete(name);
    const sum = functions.get(name) ?? { name, file, self: 0, total: 0 };
    sum.self += self;
    if (outermost) sum.total += total;
    functions.set(name, sum);
    files.set(file, (files.get(file) ?? 0) + self);
    return total;
  };

  const top = profile.nodes[0];
  const whole = top ? visit(top.id, new Set(), '') : 0;
  const selfNamed = (name: string) => functions.get(name)?.self ?? 0;
  return {
    functions: [...functions.values()],
    files,
    ...{ whole, idle: selfNamed('(idle)'), garbage: selfNamed('(garbage collector)') },
  };
}

/** Returns the path relative to the project root, or to node_modules for a package. */
function fileName(url: string): string {
  if (!url.startsWith('file:')) return url;
  const file = fileURLToPath(url);
  const packages = file.lastIndexOf('node_modules/');
  return packages >= 0 ? file.slice(packages + 'node_modules/'.length) : path.relative(root, file);
}
