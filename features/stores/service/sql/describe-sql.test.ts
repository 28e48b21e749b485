import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeSql } from './describe-sql.ts'

test('the history gets the verbs of SQL, and nothing else of it', () => {
  const rows = [
    ["select replace(a, 'drop', 'it''s') from [update] -- delete", 'read', 'queried'],
    ["insert into users values ('password')", 'sql', 'ran INSERT in'],
    ['create table a (b references c on delete cascade)', 'sql', 'ran CREATE in'],
    [
      "select '--'; /* ' */ DrOp/**/table a; with b as (select 1) delete from c",
      'deletion',
      'ran DELETE, DROP in',
    ],
    [`${' '.repeat(300_000)}drop table a`, 'sql', 'ran SQL in'],
  ]
  for (const [sql, ...expected] of rows)
    for (const input of [{ sql }, [{ sql: "select '" }, { sql }]])
      assert.deepEqual(describeSql('query', JSON.stringify(input)), expected)
  assert.deepEqual(describeSql('execute', '{'), ['sql', 'ran SQL in'])
  assert.equal(describeSql('plan', '{}'), undefined)
})
