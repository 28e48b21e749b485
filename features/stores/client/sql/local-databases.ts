// The databases that are kept on this machine.

import { settingDefinitions } from '../../../../config/all-settings.ts'
import { localFileOf, openLocalDatabases } from '../../service/io/local-databases.ts'

/** Opens the databases of `inxt dev`, by default in the working directory. */
export const openLocal = (file = localFileOf('.')) =>
  openLocalDatabases(file, settingDefinitions['functions.databaseBytesMax'].default)
