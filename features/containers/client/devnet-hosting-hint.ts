// What a devnet needs to run containers. Its start and `inxt app deploy` give the same advice.

/** Root would take over the data folder of another user. */
export const devnetHostingHint =
  'Install Podman 4 with `sudo apt install podman runc catatonit iproute2 nftables btrfs-progs e2fsprogs`. ' +
  'Then run the devnet and its commands as root, in another folder.'
