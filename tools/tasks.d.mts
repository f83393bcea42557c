export type Command = readonly string[];

/** How `npm run verify -- all` and `soak` run a task. */
export interface Settings {
  /** Names of prerequisites in verify/prerequisites.ts. */
  readonly needs?: readonly string[];
  readonly options?: readonly string[];
  /** Defaults to `all`. */
  readonly tier?: 'all' | 'soak';
  /** The task runs other tasks. It takes the lock itself, and builds in its own worktree. */
  readonly isRunner?: boolean;
}

export interface Task extends Settings {
  readonly name: string;
  readonly description: string;
  readonly commands: readonly Command[];
}

export function tasksOf(group: string): Task[];
