// Gives the chain's database the second copy of each block, which releases up to 0.6.0 did not keep.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { inOneStep, isDamage } from '../base/io/database.ts'
import { BlockFile, isLineOfBlock } from '../registry-contract/built-in/io/block-file.ts'
import { openStateTables } from '../registry-contract/built-in/io/state-database.ts'
import type { Migration } from './migration.ts'

const uncopied = `
  SELECT * FROM (SELECT hash, lag(ends_at, 1, ?) OVER (ORDER BY number) AS begins_at, ends_at FROM blocks)
  WHERE hash NOT IN (SELECT hash FROM lines)`

export const copyChainLines: Migration = async ({ folder }) => {
  const [state, blocks] = [join(folder, 'chain', 'state.sqlite'), join(folder, 'chain', 'blocks')]
  if (!existsSync(state) || !existsSync(blocks)) return
  using stack = new DisposableStack()
  const database = stack.use(await openStateTables(state))
  const file = stack.adopt(new BlockFile(blocks), one => one.close())
  const insert = database.prepare('INSERT INTO lines VALUES (?, ?)')
  try {
    inOneStep(database, () => {
      for (const { hash, begins_at, ends_at } of database.prepare(uncopied).all(BlockFile.start)) {
        const line = file.text(Number(begins_at), Number(ends_at))
        if (isLineOfBlock(line, `${hash}`)) insert.run(`${hash}`, line)
      }
    })
  } catch (error) {
    // The edge rebuilds a damaged database.
    if (!isDamage(error)) throw error
  }
}
