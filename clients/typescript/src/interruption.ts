/** Interrupts a handler. It creates its AbortSignal on demand, because a signal costs more than the rest of a message. */
export class Interruption {
  #controller: AbortController | undefined;

  /** Undefined until the handler is interrupted. */
  reason: Error | undefined;
  /** Invoked once, after the signal's listeners. */
  onAbort: (() => void) | undefined;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.reason) this.#controller.abort(this.reason);
    return this.#controller.signal;
  }

  abort(reason: Error): void {
    if (this.reason) return;
    this.reason = reason;
    this.#controller?.abort(reason);
    this.onAbort?.();
  }
}
