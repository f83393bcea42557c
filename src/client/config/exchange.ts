/** Reads the state of a request from Node's objects, whose properties mean different things in HTTP/1 and HTTP/2. */

export interface ServedRequest {
  readonly url?: string | undefined;
  readonly headers: { readonly 'user-agent'?: string | undefined };
  readonly httpVersionMajor?: number;
  readonly socket?: { readonly readableEnded?: boolean; readonly errored?: unknown };
  readonly stream?: Http2Stream;
  readonly complete?: boolean;
  readonly readableDidRead?: boolean;
  readonly readableFlowing?: boolean | null;
  readonly readableEnded?: boolean;
  listenerCount?(event: 'close' | 'aborted'): number;
}

export interface ServedResponse {
  readonly statusCode: number;
  readonly headersSent: boolean;
  readonly writableEnded?: boolean;
  readonly errored?: unknown;
  once(event: 'close', listener: () => void): unknown;
  prependOnceListener?(event: 'close', listener: () => void): unknown;
  listenerCount?(event: 'close'): number;
}

interface Http2Stream {
  readonly destroyed: boolean;
  readonly endAfterHeaders: boolean;
  readonly session?: { readonly destroyed: boolean } | undefined;
  readonly state: { readonly remoteClose?: number | undefined };
  prependOnceListener(event: 'aborted', listener: () => void): unknown;
}

/** All methods but `isUploading` are for a response that has closed. */
export interface Exchange {
  /** Returns true if the handler is reading a body that has not arrived in full. */
  isUploading(): boolean;
  wasUploadAbandoned(): boolean;
  /** Returns true if the server cut the response off, as Express does after an exception in the middle of a body. */
  wasDestroyed(): boolean;
  /** A handler that listens for the disconnect may stop without responding. */
  mayEndSilently(): boolean;
  /** Returns a function that reports whether the handler has tried to respond since. */
  watchForResponse(): () => boolean;
}

export function exchangeOf(request: ServedRequest, response: ServedResponse): Exchange {
  const stream = request.httpVersionMajor === 2 ? request.stream : undefined;
  return stream ? new Http2Exchange(request, response, stream) : new Http1Exchange(request, response);
}

class Http1Exchange implements Exchange {
  private readonly socket: ServedRequest['socket'];

  constructor(
    protected readonly request: ServedRequest,
    protected readonly response: ServedResponse,
  ) {
    this.socket = request.httpVersionMajor === 1 ? request.socket : undefined;
  }

  isUploading(): boolean {
    return this.request.complete === false && this.isReading();
  }

  wasUploadAbandoned(): boolean {
    return this.request.complete === false;
  }

  wasDestroyed(): boolean {
    const { socket, response } = this;
    if (!socket || response.writableEnded !== false || socket.readableEnded) return false;
    return Boolean(response.errored) || !socket.errored;
  }

  mayEndSilently(): boolean {
    const { request, response } = this;
    const listeners =
      response.listenerCount?.('close') || request.listenerCount?.('close') || request.listenerCount?.('aborted');
    return listeners !== 0;
  }

  watchForResponse(): () => boolean {
    const { response } = this;
    const { statusCode } = response;
    // Koa sets the status, but writes nothing to a closed connection.
    return () => response.headersSent || response.writableEnded === true || response.statusCode !== statusCode;
  }

  /** A stream is flowing or paused once it has a consumer, even before the first byte. */
  protected isReading(): boolean {
    return this.request.readableDidRead === true || typeof this.request.readableFlowing === 'boolean';
  }
}

class Http2Exchange extends Http1Exchange {
  private isAbandoned = false;
  private isDestroyed = false;

  constructor(
    request: ServedRequest,
    response: ServedResponse,
    private readonly stream: Http2Stream,
  ) {
    super(request, response);
    // By the time of `close`, every request looks complete and every stream destroyed.
    stream.prependOnceListener('aborted', () => {
      this.isAbandoned = !stream.endAfterHeaders && this.isReading() && !request.readableEnded;
      // A caller's reset closes the stream before it is destroyed, and a lost connection destroys the session first.
      this.isDestroyed = stream.destroyed && stream.session?.destroyed === false;
    });
  }

  override isUploading(): boolean {
    return !this.stream.state.remoteClose && this.isReading();
  }

  override wasUploadAbandoned(): boolean {
    return this.isAbandoned;
  }

  override wasDestroyed(): boolean {
    return this.isDestroyed;
  }

  /** A closed response ignores these methods without a trace. */
  override watchForResponse(): () => boolean {
    const hasChanged = super.watchForResponse();
    let wasCalled = false;
    for (const name of ['writeHead', 'write', 'end']) {
      const method: unknown = Reflect.get(this.response, name);
      if (typeof method !== 'function') continue;
      Reflect.set(this.response, name, (...args: unknown[]) => {
        wasCalled = true;
        return method.apply(this.response, args);
      });
    }
    return () => wasCalled || hasChanged();
  }
}
