// Validates the file that names the operator's own Redis servers.

import { readServersFile } from './service/io/servers-file.ts'

export const fileChecks = {
  'redis.serversFile': {
    check: async (file: string) => (await readServersFile(file)).problems,
    isRequired: () => true,
  },
}
