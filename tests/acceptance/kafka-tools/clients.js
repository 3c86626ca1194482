'use strict'
// kafkajs logs in by SCRAM and deletes messages.
const assert = require('node:assert/strict')
const { Kafka, logLevel } = require('kafkajs')

const [brokers, username, password] = process.argv.slice(2)

async function main() {
  for (const mechanism of ['scram-sha-256', 'scram-sha-512']) {
    const admin = new Kafka({ brokers: brokers.split(','), sasl: { mechanism, username, password }, logLevel: logLevel.NOTHING }).admin()
    await admin.connect()
    const topic = 'tools-ScramSha256'
    await admin.fetchTopicOffsets(topic) // it deletes only where it knows the leader already
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 1, offset: mechanism === 'scram-sha-256' ? '7' : '-1' }] })
    const [one] = (await admin.fetchTopicOffsets(topic)).filter(({ partition }) => partition === 1)
    assert.equal(one.low, mechanism === 'scram-sha-256' ? '7' : '10')
    const any = 1
    const entry = { principal: 'User:bob', host: '*', operation: 3, permissionType: 3 }
    const filter = { resourceType: any, resourcePatternType: any, principal: entry.principal, operation: any, permissionType: any }
    await admin.createAcls({ acl: [{ resourceType: 2, resourceName: topic, resourcePatternType: 3, ...entry }] })
    assert.deepEqual((await admin.describeAcls(filter)).resources[0].acls, [entry])
    await admin.deleteAcls({ filters: [filter] })
    assert.deepEqual((await admin.describeAcls(filter)).resources, [])
    await admin.disconnect()
  }
  const wrong = new Kafka({ brokers: brokers.split(','), sasl: { mechanism: 'scram-sha-256', username, password: password.slice(0, -1) }, logLevel: logLevel.NOTHING, retry: { retries: 0 } }).admin()
  await assert.rejects(wrong.connect(), /goqueue key rotate/)
  console.log('kafkajs: logged in, deleted')
}

main().catch(failure => {
  console.error(failure)
  process.exit(1)
})
