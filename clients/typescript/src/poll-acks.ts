import type { CallOptions, Connection } from './connection';
import { GoQueueError } from './errors';
import type { CarriedAcks, SettleResult, WireLeased } from './leases';

export interface PollResponse {
  messages: WireLeased[];
  groupVisibilityMs: string;
  ackResults: SettleResult[];
  acceptsAcks: boolean;
  warning: string;
}

/** Polls, and ends the acknowledgements. Their results can follow the response. Resolves to undefined after an error. */
export function pollWithAcks(connection: Connection, fields: object, acks: CarriedAcks, options: CallOptions): Promise<PollResponse | undefined> {
  const request = { ...fields, ackReceipts: acks.receipts };
  let isPending = false;
  let hasResponded = false;
  return new Promise((resolve) => {
    const call = connection.call<PollResponse>('Groups', 'Poll', request, {
      ...options,
      onHeaders: (headers) => {
        isPending = headers['goqueue-acks-pending'] !== undefined;
        if (headers['goqueue-acked'] !== undefined) acks.confirm();
      },
      onEarlyResponse: (response) => {
        hasResponded = true;
        resolve(response);
      },
      onTrailers: ({ 'goqueue-ack-results': codes }) => typeof codes === 'string' && acks.complete(codes.split(',').map(resultOf)),
      onFailure: (error) => {
        request.ackReceipts = [];
        acks.resend(isPending || !(error instanceof GoQueueError) || error.isOutcomeUnknown);
        if (hasResponded) throw error; // No caller would read the messages of a retry.
      },
    });
    void call.catch(() => undefined).then((response) => {
      if (response && !isPending) acks.complete(response.ackResults);
      else acks.resend(isPending); // The poll was cancelled before its first attempt, or a proxy has dropped the trailer.
      resolve(response);
    });
  });
}

function resultOf(code: string): SettleResult {
  return { error: `ERROR_CODE_${code === 'OK' ? 'UNSPECIFIED' : code}`, detail: 'the broker did not confirm the acknowledgement' };
}
