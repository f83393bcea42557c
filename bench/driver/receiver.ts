/** Callbacks for a call's response. */
export interface Receiver {
  /** Called with each response message, without gRPC's prefix. The bytes are valid only during the callback. */
  onMessage(bytes: Buffer, start: number, end: number): void;
  /** Called last, with the gRPC status code and message. */
  onEnd(status: number, text: string): void;
}
