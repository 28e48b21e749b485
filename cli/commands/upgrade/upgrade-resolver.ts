// Moves the service of the local resolver to a new release.

import { dirname } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { releaseLink } from '../edge/systemd-service.ts'
import { servicePaths } from '../resolver/installed-paths.ts'
import { restartResolver } from '../resolver/linux-service.ts'
import { releaseSystemDns } from '../resolver/switch-dns.ts'
import { prepareServiceUser } from '../resolver/system-user.ts'
import { isInstalledUnit, resolverUnit, resolverUnitText, serviceAddress } from '../resolver/systemd-unit.ts'
import { launcherIn } from './assemble-release.ts'
import { shippedIn } from './installed-service.ts'
import { executableOf, type Release } from './releases.ts'
import { propertyOf, systemctl } from './run-program.ts'

/** Returns whether the resolver was restarted. A stopped one stays stopped, and a unit made by hand stays as it is. */
export async function upgradeResolver({ folder, version }: Release): Promise<boolean> {
  const before = await readOptionalText(servicePaths.unit)
  if (before === undefined) return false
  if (isInstalledUnit(before)) {
    const shipped = await shippedIn(folder, `systemd/${resolverUnit}.service`)
    const text = resolverUnitText(shipped, [launcherIn(releaseLink)], version)
    await prepareServiceUser()
    await writeWhole(servicePaths.unit, text, { file: 0o644 })
    await systemctl('daemon-reload')
  }
  const pid = await propertyOf(resolverUnit, 'MainPID')
  const executable = await executableOf(pid)
  // In a chroot, systemctl prints no number.
  if (Number(pid) === 0 || executable.startsWith(`${folder}/`)) return false
  if (!isInstalledUnit(before)) {
    // It may run a package of npm, which has not changed.
    if (!executable.startsWith(`${dirname(folder)}/`)) return false
    // Its addresses are unknown, so no answer is awaited.
    await systemctl('restart', resolverUnit)
    return true
  }
  await restartResolver([serviceAddress.address]).catch(async (cause: Fault) => {
    await releaseSystemDns()
    throw new Fault('edge/not-upgraded', cause.message, {
      meaning: `inxt ${version} is installed, but its resolver does not answer.`,
      hint: 'Correct the cause, and run `sudo inxt resolver install --service`.',
      cause,
    })
  })
  return true
}
