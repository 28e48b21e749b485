// A Worker that tries the interface of D1, and answers with what each call returned or threw. Miniflare's answers are
// in d1-cases.json, which `node test/record-d1-cases.ts` writes.

const statements = [
  'CREATE TABLE users (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE, age INT CHECK (age > 0))',
  'CREATE TABLE posts (id INTEGER PRIMARY KEY, user REFERENCES users ON DELETE CASCADE, body) STRICT',
  'CREATE TABLE posts (id INTEGER PRIMARY KEY, user INT REFERENCES users ON DELETE CASCADE, body TEXT) STRICT',
  "INSERT INTO users (name) VALUES ('Ada'), ('Bo') RETURNING *",
  "INSERT INTO users (name) VALUES ('Ada')",
  "INSERT INTO users (id, name) VALUES (1, 'Cy')",
  'INSERT INTO users (name) VALUES (NULL)',
  "INSERT INTO users (name, age) VALUES ('Di', -1)",
  "INSERT INTO users (id, name) VALUES ('x', 'Di')",
  "INSERT INTO posts VALUES (1, 9, 'no user')",
  "INSERT INTO posts VALUES (1, 'text', '')",
  "PRAGMA defer_foreign_keys = on; INSERT INTO posts VALUES (1, 9, ''); INSERT INTO users VALUES (9, 'Ed', 3)",
  'DELETE FROM users WHERE id = 9',
  "CREATE TRIGGER no BEFORE DELETE ON users BEGIN SELECT RAISE(ABORT, 'kept'); END",
  'DELETE FROM users',
  'ALTER TABLE users RENAME COLUMN age TO years',
  'SELECT * FROM missing',
  'SELECT missing FROM users',
  'SELEC 1',
  '-- nothing',
  'SELECT 1 AS a, 2 AS a, 9007199254740993 AS big, 1e999 AS infinite, "word" AS quoted',
  `SELECT json_extract('{"a":[1]}', '$.a') AS a, '{"b":2}' ->> 'b' AS b, value FROM json_each('[1,2]')`,
  "SELECT date('2026-01-31', '+1 day') AS day, round(sqrt(2), 3) AS root, row_number() OVER () AS n",
  "CREATE VIRTUAL TABLE search USING fts5(body); INSERT INTO search VALUES ('red apple'); SELECT 1",
  "SELECT highlight(search, 0, '[', ']') AS found FROM search('apple')",
  'CREATE VIRTUAL TABLE old USING fts4(body)',
  'CREATE VIRTUAL TABLE boxes USING rtree(id, a, b); SELECT * FROM boxes',
  'PRAGMA table_info(posts)',
  "SELECT name FROM pragma_table_info('posts')",
  'PRAGMA foreign_key_list(posts)',
  'PRAGMA foreign_keys = off; PRAGMA foreign_keys',
  'PRAGMA quick_check',
  'PRAGMA journal_mode',
  'PRAGMA user_version = 3',
  "ATTACH ':memory:' AS other",
  'CREATE TEMP TABLE t (a)',
  'SELECT sqlite_version()',
  'SELECT zeroblob(100000000)',
  `SELECT 'a' LIKE '${'a'.repeat(60)}'`,
  Array(6).fill('SELECT 1').join(' UNION '),
  'BEGIN',
]

const calls = [
  "db.prepare('SELECT ?1 AS a, typeof(?1) AS type, ?2, ?3, ?4, ?5').bind(1, 'ü', null, true, Uint8Array.of(1)).all()",
  "db.prepare('SELECT :b AS b, @a AS a').bind(1, 2).first()",
  "db.prepare('SELECT ?').bind(1, 2).all()",
  "db.prepare('SELECT ?; SELECT 1').bind(1).all()",
  "db.prepare('SELECT ?').bind(undefined).all()",
  "db.prepare('SELECT 1 WHERE 1 IN (' + Array(101).fill('?') + ')').bind(...Array(101).fill(1)).all()",
  "db.prepare('SELECT name FROM users').first('name')",
  "db.prepare('SELECT name FROM users').first('other')",
  "db.prepare('SELECT name FROM users WHERE 0').first()",
  "db.prepare('SELECT name FROM users WHERE 0').raw({ columnNames: true })",
  "db.prepare('SELECT id, id FROM users').raw()",
  "db.prepare('SELECT name FROM users').run()",
  "db.prepare('UPDATE users SET years = ?').bind(30).run()",
  "db.prepare('INSERT INTO posts VALUES (5, 1, ?) RETURNING body').bind(7).first()",
  "db.batch([db.prepare('INSERT INTO posts VALUES (6, 1, NULL)'), db.prepare('SELECT id FROM posts')])",
  "db.batch([db.prepare('DELETE FROM posts'), db.prepare('SELECT * FROM missing')])",
  "db.prepare('SELECT id FROM posts').raw()",
  'db.batch([])',
  "db.exec('CREATE TABLE e (a);\\nINSERT INTO e VALUES (1); INSERT INTO e VALUES (2)\\n\\nDELETE FROM e WHERE a = 1')",
  "db.exec('DELETE FROM e\\nSELECT * FROM missing')",
  "db.exec('CREATE TABLE f (\\na)')",
  "db.prepare('SELECT * FROM e').all()",
  `(async session => {
    const bookmarks = [session.getBookmark()]
    for (const a of [3, 4]) {
      await session.prepare('INSERT INTO e VALUES (?)').bind(a).run()
      bookmarks.push(session.getBookmark())
    }
    const later = await db.withSession(bookmarks[2]).prepare('SELECT count(*) FROM e').raw()
    return [bookmarks[0], typeof bookmarks[1], later]
  })(db.withSession())`,
]

const all = [...statements.map(sql => `db.prepare(${JSON.stringify(sql)}).all()`), ...calls]

/** Times, sizes and counts of visited rows differ by design, and node:sqlite does not tell where an error is. */
export const d1Worker = `const varying = /^(duration|timings|served_by|size_after|rows_read|rows_written)$/
const cases = [${all.map(call => `[${JSON.stringify(call.slice(0, 200))}, db => ${call}]`)}]
export default {
  async fetch(request, env) {
    const results = {}
    for (const [name, call] of cases) {
      const result = await (async () => call(env.DB))()
        .catch(error => error.message.replace(/ at offset \\d+|, please use .*/, ''))
      results[name] = JSON.stringify(result, (key, value) => (varying.test(key) ? typeof value : value))
    }
    return Response.json(results)
  },
}`

export const d1Date = '2026-12-01'
