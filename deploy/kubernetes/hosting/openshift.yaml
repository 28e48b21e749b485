# OpenShift needs this beside rights.yaml. It admits images that start as root and then switch to their own user.
# It has not been applied to a real OpenShift.
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: inxt-application
allowHostDirVolumePlugin: false
allowHostIPC: false
allowHostNetwork: false
allowHostPID: false
allowHostPorts: false
allowPrivilegeEscalation: false
allowPrivilegedContainer: false
readOnlyRootFilesystem: false
allowedCapabilities:
  [CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, NET_BIND_SERVICE, SETGID, SETPCAP, SETUID, SYS_CHROOT]
runAsUser: { type: RunAsAny }
fsGroup: { type: RunAsAny }
supplementalGroups: { type: RunAsAny }
seLinuxContext: { type: MustRunAs }
seccompProfiles: [runtime/default]
volumes: [emptyDir, persistentVolumeClaim, secret]
