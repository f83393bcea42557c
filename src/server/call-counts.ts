/** How many calls of each gRPC method have begun, and how they have ended. A call costs two additions. */
import { UNAUTHENTICATED } from '../grpc/status.js';
import type { Method } from '../proto/schema.js';

type Counted = Pick<Method<object, object, object, object>, 'path' | 'requestStream' | 'responseStream'>;

export class MethodCounts {
  started = 0;
  /** By status code. */
  readonly ended = new Array<number>(UNAUTHENTICATED + 1).fill(0);

  constructor(readonly method: Counted) {}

  onStart(): void {
    this.started++;
  }

  onEnd(code: number): void {
    this.ended[code] = (this.ended[code] ?? 0) + 1;
  }
}

export class CallCounts {
  private readonly byPath = new Map<string, MethodCounts>();

  of(method: Counted): MethodCounts {
    const counts = this.byPath.get(method.path) ?? new MethodCounts(method);
    this.byPath.set(method.path, counts);
    return counts;
  }

  /** Of the methods that anybody has called. */
  used(): MethodCounts[] {
    return [...this.byPath.values()].filter(({ started }) => started > 0);
  }
}
