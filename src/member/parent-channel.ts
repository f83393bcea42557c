/** What `quorate up` asks the members that it has started, over the channel between the processes: their ports would want a login. */
export const readyQuestion = 'quorate: ready?';

export interface ReadyAnswer {
  readonly term: number;
  /** Absent unless a linearizable read has just worked. */
  readonly leader?: string | undefined;
}
