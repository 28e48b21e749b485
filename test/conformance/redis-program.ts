// The Redis server of Debian's package redis-tools, which starts no service when it is installed.

import { symlink } from 'node:fs/promises'
import { join } from 'node:path'

/** Links the program under the server's name, which selects its mode. */
export async function linkRedisServer(folder: string): Promise<string> {
  const path = join(folder, 'redis-server')
  await symlink('/usr/bin/redis-check-rdb', path)
  return path
}
