/** A consumer that uses only the long-polling route. */
import { onTestFinished } from 'vitest';

export class HttpConsumer {
  tag: string | undefined;
  /** The last body received, or undefined if the document is missing. */
  value: string | undefined;
  private aborter = new AbortController();

  /** @param consumer a name, or an identity */
  constructor(
    public endpoint: string,
    private readonly document: string,
    readonly consumer: string | object,
    private readonly headers: Record<string, string> = {},
  ) {
    onTestFinished(() => this.hangUp());
  }

  /** Returns the status, or 0 if the connection was lost. */
  async poll(params: Record<string, string> = {}): Promise<number> {
    const consumer = typeof this.consumer === 'string' ? this.consumer : JSON.stringify(this.consumer);
    const url = `http://${this.endpoint}/api/v1/config/${this.document}?${new URLSearchParams({ consumer, ...params })}`;
    const headers = { ...this.headers, ...(this.tag && { 'if-none-match': this.tag }) };
    const response = await fetch(url, { headers, signal: this.aborter.signal }).catch(() => undefined);
    if (!response) return 0;
    const body = await response.text();
    if (response.status === 200 || response.status === 404) {
      this.tag = response.headers.get('etag') ?? undefined;
      this.value = response.status === 200 ? body : undefined;
    }
    return response.status;
  }

  /** Reads the current version and confirms it. */
  async sync(): Promise<string | undefined> {
    await this.poll();
    await this.poll();
    return this.value;
  }

  hangUp(): void {
    this.aborter.abort();
    this.aborter = new AbortController();
  }
}
