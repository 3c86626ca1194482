'use strict'
// kafkajs against the cluster: administration, a producer, and two consumers of one group of which one leaves.
const assert = require('node:assert/strict')
const { Kafka, logLevel, CompressionTypes } = require('kafkajs')

const servers = process.argv[2].split(',')
const kafka = new Kafka({ clientId: 'judge', brokers: servers, logLevel: logLevel.NOTHING, retry: { retries: 8 } })

async function until(what, isThere, seconds = 60) {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await new Promise(done => setTimeout(done, 50))) {
    if (await isThere()) return
  }
  throw new Error(`not within ${seconds} s: ${what}`)
}

// Any node is asked about topics, and hears of a change a moment after the one that made it.
async function administrate(admin) {
  assert.equal(await admin.createTopics({ topics: [{ topic: 'js', numPartitions: 4, replicationFactor: 3, configEntries: [{ name: 'retention.ms', value: '3600000' }] }] }), true)
  assert.equal(await admin.createTopics({ topics: [{ topic: 'js' }] }), false, 'a second time')
  await until('the topic is listed', async () => (await admin.listTopics()).includes('js'))
  const { brokers, controller } = await admin.describeCluster()
  assert.equal(brokers.length, 3)
  assert.ok(brokers.some(one => one.nodeId === controller))
  const described = await admin.describeConfigs({ includeSynonyms: false, resources: [{ type: 2, name: 'js' }] })
  const retention = described.resources[0].configEntries.find(one => one.configName === 'retention.ms')
  assert.deepEqual([retention.configValue, retention.isDefault], ['3600000', false])
  await admin.alterConfigs({ validateOnly: false, resources: [{ type: 2, name: 'js', configEntries: [{ name: 'retention.ms', value: '7200000' }] }] })
  await admin.createPartitions({ topicPartitions: [{ topic: 'js', count: 6 }] })
  await until('it has six partitions', async () => (await admin.fetchTopicMetadata({ topics: ['js'] })).topics[0].partitions.length === 6)
}

async function consume(groupId, into) {
  const consumer = kafka.consumer({ groupId, sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 250 })
  await consumer.connect()
  await consumer.subscribe({ topic: 'js', fromBeginning: true })
  await consumer.run({ autoCommitInterval: 500, eachMessage: async ({ partition, message }) => into.push(`${partition} ${message.offset} ${message.value}`) })
  return consumer
}

// Copies what is there in transactions, one of which is aborted; then the group has nothing left to do.
async function transform(admin) {
  await admin.createTopics({ topics: [{ topic: 'js-in', numPartitions: 2 }, { topic: 'js-out', numPartitions: 2 }] })
  const producer = kafka.producer({ transactionalId: 'js-1', maxInFlightRequests: 1, idempotent: true })
  await producer.connect()
  await producer.send({ topic: 'js-in', messages: Array.from({ length: 60 }, (_, i) => ({ value: `${i}`, partition: i % 2 })) })
  const consumer = kafka.consumer({ groupId: 'js-copies', sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic: 'js-in', fromBeginning: true })
  let tries = 0
  let done = 0
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch }) => {
      const messages = batch.messages.map(({ value }) => ({ value }))
      for (const isCommit of ++tries === 1 ? [false, true] : [true]) {
        const transaction = await producer.transaction()
        await transaction.send({ topic: 'js-out', messages })
        const offset = (BigInt(batch.lastOffset()) + 1n).toString()
        await transaction.sendOffsets({ consumerGroupId: 'js-copies', topics: [{ topic: batch.topic, partitions: [{ partition: batch.partition, offset }] }] })
        await (isCommit ? transaction.commit() : transaction.abort())
      }
      done += messages.length
    }
  })
  await until('everything is copied', () => done >= 60)
  await consumer.disconnect()

  const copies = []
  const reader = kafka.consumer({ groupId: 'js-readers', sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 100, readUncommitted: false })
  await reader.connect()
  await reader.subscribe({ topic: 'js-out', fromBeginning: true })
  await reader.run({ eachMessage: async ({ message }) => copies.push(Number(message.value)) })
  await until('the copies are read', () => copies.length >= 60)
  await reader.disconnect()
  assert.deepEqual(copies.sort((one, other) => one - other), Array.from({ length: 60 }, (_, i) => i))
  const stands = await admin.fetchOffsets({ groupId: 'js-copies', topics: ['js-in'] })
  assert.deepEqual(stands[0].partitions.map(one => one.offset).sort(), (await admin.fetchTopicOffsets('js-in')).map(one => one.offset).sort())
  await producer.disconnect()
}

async function main() {
  const admin = kafka.admin()
  await admin.connect()
  await administrate(admin)

  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  const send = (from, to) => producer.send({ topic: 'js', compression: CompressionTypes.GZIP, messages: Array.from({ length: to - from }, (_, i) => ({ key: `k${i % 31}`, value: `${from + i}` })) })
  await send(0, 1000)

  await admin.createTopics({ topics: [{ topic: 'keys', numPartitions: 7 }] })
  for (const key of ['a', 'customer-1', 'customer-22', 'Grüße', 'a-little-bit-longer-string']) {
    const [{ partition }] = await producer.send({ topic: 'keys', messages: [{ key, value: 'by Kafka' }] })
    const answer = await fetch(`http://${process.argv[3]}/v1/topics/keys/publish`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ key, value: 'by REST' }) })
    assert.equal((await answer.json()).partition, partition, `the partition of ${key}`)
  }

  const [first, second] = [[], []]
  const one = await consume('js-group', first)
  await until('the first reads everything', () => first.length >= 1000)
  const two = await consume('js-group', second)
  await until('the group has two members that share', async () => {
    const { groups } = await admin.describeGroups(['js-group'])
    return groups[0].state === 'Stable' && groups[0].members.length === 2
  })
  await send(1000, 3000)
  await until('both read', () => new Set([...first, ...second]).size >= 3000)
  assert.ok(second.length > 0, 'the second got a part')
  await one.disconnect()
  await send(3000, 4000)
  await until('the other one reads on alone', () => new Set([...first, ...second]).size >= 4000)
  await two.disconnect()

  const seen = new Set([...first, ...second])
  assert.equal(new Set([...seen].map(line => line.split(' ')[2])).size, 4000, 'every message')
  const groups = (await admin.listGroups()).groups.filter(one => one.groupId === 'js-group')
  assert.equal(groups.length, 1, 'a group is listed once')
  const ends = Object.fromEntries((await admin.fetchTopicOffsets('js')).map(one => [one.partition, one.offset]))
  const [stands] = await admin.fetchOffsets({ groupId: 'js-group', topics: ['js'] })
  for (const { partition, offset } of stands.partitions) assert.equal(offset, ends[partition], `no lag in partition ${partition}`)
  await admin.deleteGroups(['js-group'])
  await admin.deleteTopics({ topics: ['js'] })
  await until('the topic is gone', async () => !(await admin.listTopics()).includes('js'))
  await producer.disconnect()
  await transform(admin)
  await admin.disconnect()
  console.log(`kafkajs: ${seen.size} messages`)
}

main().catch(failure => {
  console.error(failure)
  process.exit(1)
})
