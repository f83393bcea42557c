/** The sequential specification of an object, which the checker compares histories with. */

/** One call to the object as its caller saw it. */
export interface Operation<Input, Output> {
  readonly input: Input;
  /** Undefined if there was no response. The operation may then take effect at any time after its call, or never. */
  readonly output: Output | undefined;
  /** All times are on one clock. A call at the same time as another's return counts as concurrent. */
  readonly call: number;
  /** Ignored if there is no output. */
  readonly return: number;
}

export interface Model<State, Input, Output> {
  readonly initial: State;
  /**
   * Returns the state after the operation, or undefined if the output is impossible in this state. An undefined output
   * matches any result.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /** Returns a string that is equal for equal states. */
  keyOf(state: State): string;
  /**
   * Returns true if no state reachable from this one can produce the output. An optional optimization for models whose
   * state only moves forward.
   */
  isPast?(state: State, input: Input, output: Output): boolean;
  describe(input: Input, output: Output | undefined): string;
  describeState(state: State): string;
}
