/** Runs tasks with limited concurrency and yields their results in input order. */
export async function* inOrder<Task, Result>(
  tasks: readonly Task[],
  concurrency: number,
  work: (task: Task) => Promise<Result>,
): AsyncGenerator<Result> {
  const results: Promise<Result>[] = [];
  let running = 0;
  let wake = (): void => {};
  const begin = (task: Task): void => {
    running++;
    const result = work(task);
    const ends = (): void => {
      running--;
      wake();
    };
    result.then(ends, ends);
    results.push(result);
  };
  let given = 0;
  while (given < tasks.length) {
    while (results.length < tasks.length && running < concurrency) begin(tasks[results.length] as Task);
    const next = results[given] as Promise<Result>;
    // If a later task finishes first, start another without waiting for the oldest.
    const woken = new Promise<undefined>((resolve) => {
      wake = () => resolve(undefined);
    });
    const ended = await Promise.race([next.then((value) => ({ value })), woken]);
    if (!ended) continue;
    given++;
    yield ended.value;
  }
}
