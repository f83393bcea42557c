/** Responses recorded from the pinned etcd, for hosts without it. `npm run verify -- etcd-record` updates them. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

export type Transcript<Answer> = [question: string, answer: Answer][];

const fileOf = (name: string) => new URL(`recorded/${name}.jsonl`, import.meta.url);

export function isRecorded(name: string): boolean {
  return existsSync(fileOf(name));
}

export function record(name: string, transcript: Transcript<unknown>): void {
  writeFileSync(fileOf(name), transcript.map((line) => `${JSON.stringify(line)}\n`).join(''));
}

export function recorded<Answer>(name: string): Transcript<Answer> {
  const lines = readFileSync(fileOf(name), 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as [string, Answer]);
}

/** @throws if a different request was recorded at that position */
export function responseAt<Answer>(transcript: Transcript<Answer>, at: number, request: string): Answer {
  const line = transcript[at];
  if (line?.[0] !== request) throw new Error(`"${request}" was not recorded here: run npm run verify -- etcd-record`);
  return line[1];
}
