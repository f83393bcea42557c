/** The differences in etcdctl's output that docs/compatibility/etcd.md lists. */
import type { Command } from './script.js';

interface Documented {
  readonly begins: readonly string[];
  readonly reason: string;
}

const known: readonly Documented[] = [
  { begins: ['member', 'add', 'n9', '--peer-urls=http://127.0.0.1:1'], reason: 'a new voter is a learner first' },
];

/** Returns why a command's output is allowed to differ, or undefined if it is not. */
export function documented({ words }: Command): string | undefined {
  return known.find(({ begins }) => begins.every((word, i) => words[i] === word))?.reason;
}
