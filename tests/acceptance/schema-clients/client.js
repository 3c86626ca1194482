// Registers, writes and reads with kafkajs's client as it is, and reads the Avro that Confluent's client of .NET wrote (its JSON Schema is of draft 4, which this client does not know).
const { SchemaRegistry, SchemaType } = require('@kafkajs/confluent-schema-registry')
const assert = require('node:assert')

const server = `http://${process.env.GOQUEUE_HTTP}`
const registry = new SchemaRegistry({ host: `${server}/schemas` })

async function publish(topic, value) {
  const answer = await fetch(`${server}/v1/topics/${topic}/publish`, {
    method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ valueBase64: value.toString('base64') }),
  })
  assert.equal(answer.status, 200, await answer.text())
}

async function read(topic) {
  const { messages } = await (await fetch(`${server}/v1/topics/${topic}/partitions/0/messages`)).json()
  return messages.map(message => message.valueBase64 === undefined ? Buffer.from(message.value) : Buffer.from(message.valueBase64, 'base64'))
}

async function main() {
  const fromDotnet = await registry.decode((await read('avro'))[0])
  assert.deepEqual({ ...fromDotnet }, { id: 7, note: 'ä' })

  const kinds = {
    avro: [SchemaType.AVRO, '{"type":"record","name":"Visit","namespace":"site","fields":[{"name":"page","type":"string"}]}'],
    json: [SchemaType.JSON, '{"type":"object","required":["page"],"properties":{"page":{"type":"string"}}}'],
    protobuf: [SchemaType.PROTOBUF, 'syntax = "proto3"; package site; message Visit { string page = 1; }'],
  }
  for (const [topic, [type, schema]] of Object.entries(kinds)) {
    const { id } = await registry.register({ type, schema }, { subject: `site-${topic}` })
    assert.equal((await registry.register({ type, schema }, { subject: `site-${topic}` })).id, id)
    await publish(topic, await registry.encode(id, { page: '/ä' }))
    assert.equal((await registry.decode((await read(topic)).at(-1))).page, '/ä')
    console.log(`ok  ${topic}`)
  }
}

main().catch(failure => { console.error(failure); process.exit(1) })
