export type Command = readonly string[];

/** How `npm run verify -- all` runs a task. */
export interface Settings {
  /** Names of prerequisites in verify/prerequisites.ts. */
  readonly needs?: readonly string[];
  readonly options?: readonly string[];
  /** The task is CPU-bound and has no deadlines, so it runs at the lowest priority beside the others. */
  readonly background?: boolean;
}

export interface Task extends Settings {
  readonly name: string;
  readonly description: string;
  readonly commands: readonly Command[];
}

export function tasksOf(group: string): Task[];
