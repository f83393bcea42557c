/** Routes HTTP requests by method and path. */

export type Values = Readonly<Record<string, string>>;

export type Found<Handler> =
  | { readonly kind: 'handler'; readonly handler: Handler; readonly values: Values }
  /** The path exists, but only for these methods. */
  | { readonly kind: 'otherMethods'; readonly methods: readonly string[] }
  | { readonly kind: 'nothing' };

type Segment = string | { readonly name: string; readonly isRest: boolean };

interface Route<Handler> {
  readonly path: string;
  readonly segments: readonly Segment[];
  readonly handlers: Map<string, Handler>;
}

const noValues: Values = {};

export class Routes<Handler> {
  /** Routes without path parameters, which are the majority. */
  private readonly fixed = new Map<string, Map<string, Handler>>();
  private readonly open: Route<Handler>[] = [];

  /**
   * @param path a literal path or a pattern: `/a/{one}` matches one segment, and a trailing `/a/{rest...}` matches one
   * or more
   */
  add(method: string, path: string, handler: Handler): void {
    if (!path.includes('{')) {
      const handlers = this.fixed.get(path) ?? new Map<string, Handler>();
      this.fixed.set(path, handlers.set(method, handler));
      return;
    }
    const segments = path.split('/').map(segmentOf);
    const known = this.open.find((route) => route.path === path);
    if (known) known.handlers.set(method, handler);
    else this.open.push({ path, segments, handlers: new Map([[method, handler]]) });
  }

  /** @param path the request path, still percent-encoded */
  find(method: string, path: string): Found<Handler> {
    const fixed = this.fixed.get(path);
    if (fixed) return choose(fixed, method, noValues);
    const asked = path.split('/');
    for (const { segments, handlers } of this.open) {
      const values = valuesIn(segments, asked);
      if (values) return choose(handlers, method, values);
    }
    return { kind: 'nothing' };
  }
}

function choose<Handler>(handlers: ReadonlyMap<string, Handler>, method: string, values: Values): Found<Handler> {
  const handler = handlers.get(method);
  return handler ? { kind: 'handler', handler, values } : { kind: 'otherMethods', methods: [...handlers.keys()] };
}

function segmentOf(text: string): Segment {
  const [, name, dots] = /^\{(\w+)(\.\.\.)?\}$/.exec(text) ?? [];
  return name === undefined ? text : { name, isRest: dots !== undefined };
}

/** Returns the path parameters, or undefined if the path does not match. */
function valuesIn(segments: readonly Segment[], asked: readonly string[]): Values | undefined {
  const values: Record<string, string> = {};
  for (let at = 0; at < segments.length; at++) {
    const segment = segments[at];
    if (typeof segment !== 'object') {
      if (asked[at] !== segment) return undefined;
      continue;
    }
    const text = segment.isRest ? asked.slice(at).join('/') : asked[at];
    const value = text?.includes('%') ? decoded(text) : text;
    if (!value) return undefined;
    values[segment.name] = value;
    if (segment.isRest) return values;
  }
  return segments.length === asked.length ? values : undefined;
}

/** Returns undefined if the percent-encoding is invalid. */
function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
