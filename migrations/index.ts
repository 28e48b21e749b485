// The steps that convert a data folder, in order. README.md has their rules.

import { copyChainLines } from './copy-chain-lines.ts'
import { discardCaches } from './discard-caches.ts'
import { keepDefaults } from './keep-defaults.ts'
import { mergeStatements } from './merge-statements.ts'
import type { Migration } from './migration.ts'
import { importRedisFolder } from './redis-folder.ts'

export const migrations: readonly Migration[] = [
  importRedisFolder,
  keepDefaults,
  mergeStatements,
  copyChainLines,
  discardCaches,
]
