import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatementReader } from './statement-reader.ts'

test('statements end at the same places, wherever the parts end', () => {
  const statements = [
    `CREATE TABLE "a;""" ([b;'], \`c;"\`);`,
    "\r\n-- it's;\r\nINSERT INTO t VALUES ('''; -- ', 1 - -1 /* ;' */);",
    ';',
    ' create /* ; */ trigger x after insert on t begin select case 1 when 1 then 2 end; select 1; -- ;\n end ;',
    'CREATE TABLE trigger_log (a);',
  ]
  const text = `${statements.join('')} SELECT ';`
  for (let length = 1; length <= text.length; length++) {
    const [reader, found]: [StatementReader, string[]] = [new StatementReader(), []]
    for (let at = 0; at < text.length; at += length) found.push(...reader.push(text.slice(at, at + length)))
    assert.deepEqual([found, reader.rest], [statements, " SELECT ';"])
  }
})

test('a quote that never ends does not fill the memory', () => {
  assert.throws(() => new StatementReader().push(`'${';'.repeat(9e6)}`), /statement too long/)
})
