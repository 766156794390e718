#!/bin/bash
# Sets up an isolated machine for the manual's commands, inside new namespaces: machine.sh FOLDER CHECKOUT
#
# It sees the host's files. All writes go to an overlay on a tmpfs at FOLDER, which disappears with the last process.
# It has its own loopback interface, so every port is free. That interface also has the addresses that the manual uses for other hosts.
# Finally it runs shell.sh, which reads the commands.
set -e
folder=$1 checkout=$2

mount -t tmpfs tmpfs "$folder"
mkdir "$folder"/{root,written,written/system,written/checkout,work,work/system,work/checkout}
layers() { echo "lowerdir=$1,upperdir=$folder/written/$2,workdir=$folder/work/$2"; }
mount -t overlay -o "$(layers / system)" overlay "$folder/root"
# The checkout may be on a separate file system.
mkdir -p "$folder/root$checkout"
mount -t overlay -o "$(layers "$checkout" checkout)" overlay "$folder/root$checkout"
mount -t proc proc "$folder/root/proc"
mount --rbind /dev "$folder/root/dev"

ip link set lo up
for host in 1 2 3 4 5; do ip address add "10.0.0.$host/32" dev lo; done

exec chroot "$folder/root" /bin/bash "$checkout/test/promises/manual/shell.sh"
