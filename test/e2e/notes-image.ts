// An application that keeps notes in a volume. Its image is the busybox of this machine.
//
//   /cgi-bin/put?NAME   stores a note, and answers when it is on the disk
//   /cgi-bin/get?NAME   answers `stored` or `absent`
//   /cgi-bin/version    answers with the variable VERSION

import { copyFile, mkdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { packImage } from './container-image.ts'

const head = "printf 'Content-Type: text/plain\\r\\nCache-Control: no-store\\r\\n\\r\\n'"
const scripts = {
  put: `printf stored | dd "of=/data/$QUERY_STRING" conv=fsync,notrunc 2>/dev/null || exit\n${head}; printf stored`,
  get: `${head}; if test -s "/data/$QUERY_STRING"; then cat "/data/$QUERY_STRING"; else printf absent; fi`,
  version: `${head}; printf "$VERSION"`,
}

const compose = `services:
  web:
    image: docker-archive:./notes.tar
    ports: ["8000"]
    restart: always
    init: true
    environment: { VERSION: "\${VERSION:-first}" }
    volumes: ["notes:/data"]
volumes: { notes: {} }
`

/** Writes `compose.yaml` and its image into a new folder. */
export async function writeNotesApplication(folder: string): Promise<void> {
  const root = join(folder, 'root')
  for (const path of ['bin', 'data', 'www/cgi-bin']) await mkdir(join(root, path), { recursive: true })
  await copyFile('/bin/busybox', join(root, 'bin', 'busybox'))
  for (const name of ['httpd', 'sh', 'cat', 'dd']) await symlink('busybox', join(root, 'bin', name))
  for (const [name, text] of Object.entries(scripts))
    await writeFile(join(root, 'www', 'cgi-bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  await packImage(root, join(folder, 'image'), join(folder, 'notes.tar'), {
    Env: ['PATH=/bin'],
    Cmd: ['/bin/httpd', '-f', '-p', '8000', '-h', '/www'],
  })
  await writeFile(join(folder, 'compose.yaml'), compose)
}
