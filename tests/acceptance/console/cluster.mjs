// Three nodes, and a proxy that shows them below a path of its own.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { createInterface } from 'node:readline';

export async function startCluster(bin, tmp) {
  const settings = ['console.mode=write', 'console.port=0', 'replication.leader-balance-interval=0', `audit.file=${tmp}/audit.jsonl`].flatMap((one) => ['--set', one]);
  const dev = spawn(`${bin}/goqueue`, ['dev', '--nodes', '3', '--data', `${tmp}/data`, '--restart-after', '1h', '--http-port', '0', '--grpc-port', '0', '--metrics-port', '0', '-o', 'json', '--', ...settings], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => dev.on('exit', resolve));
  const line = await Promise.race([new Promise((resolve) => createInterface(dev.stdout).once('line', resolve)), ended.then(() => Promise.reject(new Error('the cluster did not start')))]);
  const join = async (name, brokers) => {
    const peers = brokers.map((broker) => `${broker.node}=${broker.peerEndpoint}`).join(',');
    const node = await startServer(bin, ['--node-id', name, '--peers', peers, '--data', `${tmp}/${name}`]);
    return node.stop;
  };
  return { nodes: JSON.parse(line).nodes, join, stop: () => (dev.kill('SIGTERM'), ended) };
}

/** One node that asks everybody who they are, with an admin's key. */
export async function startGuarded(bin, tmp) {
  const node = await startServer(bin, ['--data', `${tmp}/guarded`, '--set', 'auth.enabled=true', '--set', 'console.mode=write']);
  return { ...node, key: readFileSync(`${tmp}/guarded/admin.key`, 'utf8').trim() };
}

async function startServer(bin, settings) {
  const server = spawn(process.env.GOQUEUE_SERVER_EXE ?? `${bin}/goqueue-server`, ['--http-port', '0', '--grpc-port', '0', '--metrics-port', '0', '--peer-port', '0', ...settings], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = new Promise((resolve) => server.on('exit', resolve));
  const line = await Promise.race([new Promise((resolve) => createInterface(server.stdout).once('line', resolve)), ended.then(() => Promise.reject(new Error('the node did not start')))]);
  return { http: JSON.parse(line).http, stop: () => (server.kill('SIGTERM'), ended) };
}

/** Everything below /ops/gq/ goes to the node; unless it is closed, which looks like a node that is gone. */
export async function startProxy(node) {
  const state = { isClosed: false };
  const server = createServer((incoming, answer) => {
    if (state.isClosed || !incoming.url.startsWith('/ops/gq/')) return incoming.socket.destroy();
    const [host, port] = node.split(':');
    const outgoing = request({ host, port, method: incoming.method, path: incoming.url.slice('/ops/gq'.length), headers: incoming.headers }, (reply) => {
      answer.writeHead(reply.statusCode, reply.headers);
      reply.pipe(answer);
    });
    outgoing.on('error', () => answer.destroy());
    answer.on('close', () => outgoing.destroy());
    incoming.pipe(outgoing);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return Object.assign(state, { address: `http://127.0.0.1:${server.address().port}/ops/gq/console/`, stop: () => (server.closeAllConnections(), server.close()) });
}

/** Refusals after which nothing was done, which a busy machine may bring: a script says it again. */
const again = /"code":"(NOT_LEADER|NOT_ENOUGH_REPLICAS|OVERLOADED|METADATA_UNAVAILABLE|OFFSET_NOT_AVAILABLE)"/;

/** Calls a node as a script would. */
export const restOf = (node) => async (method, path, body, expected) => {
  let [answer, text] = [];
  for (const started = Date.now(); ; await new Promise((resolve) => setTimeout(resolve, 200))) {
    answer = await fetch(`http://${node}${path}`, { method, headers: { 'content-type': 'application/json', 'user-agent': 'judge/1.0' }, body: body === undefined ? undefined : JSON.stringify(body) });
    text = await answer.text();
    if (answer.status !== 503 || !again.test(text) || Date.now() - started > 60_000) break;
  }
  if (expected ? answer.status !== expected : !answer.ok) throw new Error(`${method} ${path} answered ${answer.status}: ${text.slice(0, 300)}`);
  return text.startsWith('{') || text.startsWith('[') ? JSON.parse(text) : text;
};
