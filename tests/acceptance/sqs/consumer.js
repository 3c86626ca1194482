// Sends messages with the AWS SDK for JavaScript and consumes them with sqs-consumer; see scenario.py. usage: consumer.js QUEUE
import console from 'node:console';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { setTimeout } from 'node:timers/promises';
import { GetQueueUrlCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { Consumer } from 'sqs-consumer';

const sqs = new SQSClient({ endpoint: process.env.AWS_ENDPOINT_URL });
const isUnavailable = (error) => error.$metadata?.httpStatusCode === 503 || ['ECONNRESET', 'EPIPE'].includes(error.code);

/** Continues after the SDK's own retries, which a failover can outlast. */
async function retry(command) {
  for (;;) {
    try {
      return await sqs.send(command);
    } catch (error) {
      if (!isUnavailable(error)) throw error;
      await setTimeout(100);
    }
  }
}

const { QueueUrl } = await retry(new GetQueueUrlCommand({ QueueName: process.argv[2] }));
const consumer = Consumer.create({
  sqs,
  queueUrl: QueueUrl,
  batchSize: 10,
  visibilityTimeout: 5,
  heartbeatInterval: 1,
  handleMessage: async (message) => {
    if (message.Body === '1') await setTimeout(1500); // long enough for a heartbeat
    console.log(`done ${message.Body}`);
    return message;
  },
});
consumer.on('error', (error) => {
  console.log(`error: ${error.message}`);
  const isLateHeartbeat = error.message.includes('visibility timeout') && ['InvalidParameterValue', 'MessageNotInflight'].includes(error.code);
  if (!isLateHeartbeat && !isUnavailable(error.cause ?? error)) process.exit(1);
});
consumer.start();

for (let number = 1; !existsSync(process.env.STOP_FILE); number++) {
  await retry(new SendMessageCommand({ QueueUrl, MessageBody: String(number) }));
  console.log(`sent ${number}`);
  await setTimeout(100);
}
console.log('stopped');
