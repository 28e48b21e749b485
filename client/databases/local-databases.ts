// The databases that are kept on this machine.

import { settingDefinitions } from '../../config/all-settings.ts'
import { localFileOf, openLocalDatabases } from '../../services/key-value/io/local-databases.ts'

/** By default, these are the databases of `inxt dev` in the working folder. */
export const openLocal = (file = localFileOf('.')) =>
  openLocalDatabases(file, settingDefinitions['functions.databaseBytesMax'].default)
