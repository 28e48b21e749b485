// Finds the newest Node.js that the packages of a release could contain.

import compareVersions from 'semver/functions/compare.js'

/** Returns all versions of an npm package. */
export type ListVersions = (name: string) => readonly string[]

/**
 * `dependencies` has a package `node-PLATFORM-ARCH` for each shipped platform. Returns a message if one of them is
 * older than the newest version of its major version that all of them have.
 */
export function outdatedNode(
  dependencies: Readonly<Record<string, string>>,
  listVersions: ListVersions,
): string | undefined {
  const shipped = Object.entries(dependencies).filter(([name]) => /^node-\w+-(x64|arm64)$/.test(name))
  const names = shipped.map(([name]) => name)
  const [oldest] = shipped.map(([, version]) => version).sort(compareVersions)
  if (oldest === undefined) throw new Error('package.json names no package of Node.js.')
  const major = Number.parseInt(oldest, 10)
  const stable = new RegExp(`^${major}\\.\\d+\\.\\d+$`)
  const lists = names.map(name => listVersions(name))
  const newest = lists[0]!
    .filter(version => stable.test(version) && lists.every(list => list.includes(version)))
    .sort(compareVersions)
    .at(-1)
  if (newest === undefined || compareVersions(newest, oldest) < 0)
    throw new Error(`The registry does not list Node.js ${oldest} for all of ${names.join(', ')}.`)
  if (newest === oldest) return undefined
  return (
    `The packages would contain Node.js ${oldest}, but ${newest} is available and may have security fixes.\n` +
    `Set ${names.join(', ')} to ${newest} in package.json, and run \`npm run lock\` and \`npm ci\`.`
  )
}
