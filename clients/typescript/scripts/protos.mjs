// The package carries the protocol files that it reads when it starts; in the repository they have one place.
import { cpSync, rmSync } from 'node:fs';

const from = new URL('../../../proto/goqueue/v1/', import.meta.url);
const to = new URL('../proto/goqueue/v1/', import.meta.url);
rmSync(to, { recursive: true, force: true });
for (const name of ['goqueue', 'groups', 'delayed', 'transactions', 'schedules', 'redrives', 'jobs', 'cluster']) cpSync(new URL(`${name}.proto`, from), new URL(`${name}.proto`, to));
