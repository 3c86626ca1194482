import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytes, duration, visible, visibleLines } from './format';
import { changed, link, read } from './route';

test('sizes and times in the units that people use', () => {
  assert.deepEqual([0, 1023, 1536, 5 << 20, 250 << 20].map(bytes), ['0 B', '1023 B', '1.5 KiB', '5.0 MiB', '250 MiB']);
  assert.deepEqual(
    [5, 61_000, 3_600_000, 90_061_000, 604_800_000, -1].map(duration),
    ['5 ms', '1 min 1 s', '1 h', '1 d 1 h', '7 d', 'unlimited'],
  );
});

test('what has no shape can be seen, and turns nothing around', () => {
  assert.equal(visible('a\u0000b\u202egnp.exe\ufeff'), 'a␀b‹202E›gnp.exe‹FEFF›');
  assert.equal(visibleLines('a\tb\r\nc\u0007'), 'a\tb\nc␇');
  assert.equal(visible('שלום <b> ünï'), 'שלום <b> ünï');
});

test('an address holds any name and leads back to it', () => {
  const name = 'a/b?c#d %x';
  assert.deepEqual(read(link(['topics', name], { key: '=1+1&x' })).path, ['topics', name]);
  assert.equal(read(link(['topics', name], { key: '=1+1&x' })).query.get('key'), '=1+1&x');
  assert.equal(changed(read('#/topics/a?key=x&partition=1'), { key: undefined, partition: 2 }), '#/topics/a?partition=2');
  assert.deepEqual(read('#/topics/%E0%A4%A').path, ['topics', '%E0%A4%A']);
});
