/** Interrupts a handler. It creates its AbortSignal on demand, because a signal costs more than the rest of a message. */
export class Interruption {
  #controller: AbortController | undefined;

  /** Undefined until the handler is interrupted. */
  reason: Error | undefined;
  /** Set if the job is cancelled. That aborts the signal, but the consumer still waits for the handler. */
  cancellation: Error | undefined;
  /** Invoked once, after the signal's listeners. */
  onAbort: (() => void) | undefined;

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    const reason = this.cancellation ?? this.reason;
    if (reason) this.#controller.abort(reason);
    return this.#controller.signal;
  }

  cancel(reason: Error): void {
    this.cancellation ??= reason;
    this.#controller?.abort(reason);
  }

  abort(reason: Error): void {
    if (this.reason) return;
    this.reason = reason;
    this.#controller?.abort(reason);
    this.onAbort?.();
  }
}
