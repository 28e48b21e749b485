// An FTS5 table with content='' keeps no texts, and no site may write its shadow tables. So its export has texts that
// are made from the index, and that give the same index again (sqlite.org/fts5.html, "The fts5vocab Virtual Table").

import { DatabaseSync } from 'node:sqlite'
import { SqlError } from './sql-error.ts'
import { quotedName } from './sql-text.ts'

/** The Porter stemmer would shorten some stems again, unless it can remove one of these endings instead. */
const endings = ['', 'e', 'ing', 'ement', 'er', 's', 'es', 'ed']
const wordsMax = 100_000

/** Yields the rowid and the texts of each row. `sql` is the definition of the table. */
export function* contentlessRows(
  sqlite: DatabaseSync,
  table: string,
  sql: string,
  columns: readonly string[],
): Generator<unknown[]> {
  const isTrigram = /\btokenize\s*=\W*trigram/i.test(sql)
  if (/\bcontentless_unindexed\s*=\W*1/i.test(sql) || (isTrigram && /\bdetail\s*=\W*(none|col)/i.test(sql)))
    throw noContent(table)
  const name = quotedName(table)
  const terms = `temp.${quotedName(`terms of ${table}`)}`
  const vocabulary = `CREATE VIRTUAL TABLE IF NOT EXISTS ${terms} USING fts5vocab(main, ${name}, instance)`
  const scratch = new DatabaseSync(':memory:')
  try {
    sqlite.exec(vocabulary)
    scratch.exec(`${sql}; ${vocabulary}`)
    const wordFor = wordFinder(scratch, table, terms, columns)
    const withoutTerms = /\bcolumnsize\s*=\W*0/i.test(sql)
      ? ''
      : `UNION ALL SELECT rowid, NULL, NULL, NULL FROM ${name}`
    const select = sqlite.prepare(`SELECT doc, col, offset, term FROM ${terms} ${withoutTerms} ORDER BY 1, 3`)
    select.setReadBigInts(true)
    let row: { readonly id: unknown; readonly texts: string[] } | undefined
    for (const { doc, col, term } of select.iterate()) {
      if (row === undefined || row.id !== doc) {
        if (row) yield [row.id, ...row.texts]
        row = { id: doc, texts: columns.map(() => '') }
      }
      if (typeof term !== 'string') continue
      // With detail=none, the index names no column.
      for (const [i, text] of row.texts.entries()) {
        if (col !== null && col !== columns[i]) continue
        row.texts[i] += isTrigram ? (text === '' ? term : [...term].at(-1)!) : `${wordFor(term)}\t`
      }
    }
    if (row) yield [row.id, ...row.texts]
  } finally {
    scratch.close()
  }
}

/** Returns a function that finds a word which the table's tokenizer turns into a given term. */
function wordFinder(scratch: DatabaseSync, table: string, terms: string, columns: readonly string[]) {
  const insert = scratch.prepare(
    `INSERT INTO ${quotedName(table)} (rowid, ${columns.map(quotedName)}) VALUES (1, ${columns.map(() => ':text')})`,
  )
  const select = scratch.prepare(`SELECT group_concat(DISTINCT term) AS term FROM ${terms}`)
  const termOf = (word: string): unknown => {
    scratch.exec('BEGIN')
    insert.run({ text: `${word}\t` })
    const { term } = select.get()!
    scratch.exec('ROLLBACK')
    return term
  }
  const words = new Map<string, string>()
  return (term: string): string => {
    const word = words.get(term) ?? endings.map(ending => term + ending).find(word => termOf(word) === term)
    if (word === undefined) throw noContent(table)
    if (words.size < wordsMax) words.set(term, word)
    return word
  }
}

const noContent = (table: string): SqlError =>
  new SqlError(
    `the table ${table} cannot be exported, because it keeps no content and its index does not give it`,
  )
