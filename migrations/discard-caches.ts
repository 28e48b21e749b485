// Deletes rebuildable files that no part of an edge reads any more.

import type { Migration } from './migration.ts'

export const discardCaches: Migration = async ({ damage }) => damage.remove('peer-features.json')
