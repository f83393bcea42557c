/** A part of a member that can be started and stopped. */
export interface Component {
  start?(): void | Promise<void>;
  /** @param graceMs how long requests in progress may continue */
  stop?(graceMs: number): void | Promise<void>;
}

export async function startInOrder(components: readonly Component[]): Promise<void> {
  for (const component of components) await component.start?.();
}

export async function stopInReverse(components: readonly Component[], graceMs: number): Promise<void> {
  for (const component of components.toReversed()) await component.stop?.(graceMs);
}

/** Returns a component that calls `step` at a fixed interval while it is running. */
export function every(ms: number, step: () => void): Component {
  let timer: NodeJS.Timeout | undefined;
  return {
    start() {
      timer = setInterval(step, ms);
    },
    stop: () => clearInterval(timer),
  };
}
