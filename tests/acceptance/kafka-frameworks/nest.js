// Request and reply between a NestJS client and a NestJS microservice. Only the broker address is configured.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import process from 'node:process';
import { Controller, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ClientKafka, MessagePattern, Transport } from '@nestjs/microservices';
import { firstValueFrom, retry, timeout } from 'rxjs';

class Calculator {
  sum({ left, right }) {
    return { sum: left + right };
  }
}
class App {}
MessagePattern('math.sum')(Calculator.prototype, 'sum', Object.getOwnPropertyDescriptor(Calculator.prototype, 'sum'));
Controller()(Calculator);
Module({ controllers: [Calculator] })(App);

const options = () => ({ client: { brokers: [process.argv[2]] } });
const service = await NestFactory.createMicroservice(App, { transport: Transport.KAFKA, options: options() });
await service.listen();
const client = new ClientKafka(options());
client.subscribeToResponseOf('math.sum');
await client.connect();

// Both consumers start at the latest offset, which they resolve after joining. Probe each partition until they have done so.
for (const key of 'abcdefgh') {
  await firstValueFrom(client.send('math.sum', { key, value: { left: 0, right: 0 } }).pipe(timeout(1000), retry(60)));
}

for (let left = 0; left < 20; left++) {
  assert.deepEqual(await firstValueFrom(client.send('math.sum', { left, right: 2 }).pipe(timeout(60_000))), { sum: left + 2 });
}

await Promise.all([client.close(), service.close()]);
