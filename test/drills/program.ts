/** The program's side of `Site.run`. */

export interface Login {
  readonly user: string;
  readonly password: string;
  readonly token: string;
}

export function input<T>(): T {
  return JSON.parse(process.env.DRILL_INPUT ?? '');
}

export function report<T extends object>(message: T): void {
  process.send?.(message);
}
