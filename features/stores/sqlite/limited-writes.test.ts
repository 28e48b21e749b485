import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Queries } from './queries.ts'
import { WorkingCopy } from './working-copy.ts'

const rows: [sql: string, left: string | RegExp, params?: number[]][] = [
  ['DELETE FROM t ORDER BY id DESC LIMIT 1', '1a 2b'],
  ['delete from "t" where "t"."id" > ? returning id + ? order by id limit ? offset ?', '1a 2b', [1, 0, 2, 1]],
  ['DELETE FROM t WHERE id > :a RETURNING :b ORDER BY id LIMIT :a', '1a 3c', [1, 5]],
  [
    "UPDATE OR IGNORE main.t AS x SET v = 'it''s; limit' WHERE x.id = 2 OR x.id = 3 LIMIT 1",
    "1a 2it's; limit 3c",
  ],
  ['UPDATE t SET v = (SELECT v FROM t ORDER BY v DESC LIMIT 1) ORDER BY id LIMIT (1)', '1c 2b 3c'],
  ['WITH n(i) AS (SELECT 2) DELETE FROM t WHERE (id IN n) -- a\nLIMIT 5 -- b', '1a 3c'],
  ['/* a */ DELETE FROM t LIMIT 1; DELETE FROM [t] LIMIT 1;', '3c'],
  ['DELETE FROM t WHERE id IS DISTINCT FROM 1 LIMIT 0', '1a 2b 3c'],
  ['DELETE FROM t WHERE id IN (SELECT 1 LIMIT 1); SELECT 1 LIMIT 1', '2b 3c'],
  ['DELETE FROM other LIMIT 1', /no such table/],
  ['DELETE FROM t LIMIT 1 WHERE id = 2', /syntax error/],
  ['DELETE FROM t LIMIT 1) OR (1', /syntax error/],
  ['DELETE LIMIT', /syntax error/],
]

test('DELETE and UPDATE take ORDER BY and LIMIT, in queries and in scripts', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-limits-'))
  const copy = new WorkingCopy(join(folder.path, 'db'))
  const queries = new Queries(copy)
  for (const kind of ['', 'WITHOUT ROWID'])
    for (const [sql, left, params] of rows)
      for (const isScript of params ? [false] : [false, true]) {
        copy.runScript(`DROP TABLE IF EXISTS t; CREATE TABLE t (id, v, PRIMARY KEY (id, v)) ${kind};
          INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')`)
        const run = (): unknown => {
          if (isScript) copy.runScript(sql)
          else queries.run({ sql, params }, true)
          return copy.own("SELECT group_concat(id || v, ' ' ORDER BY id) AS text FROM t").get()!['text']
        }
        if (typeof left === 'string') assert.equal(run(), left, sql)
        else assert.throws(run, left, sql)
      }
  copy.close()
})
