#!/bin/sh
# Usage, as root: install.sh [JOIN-FILE]
# Makes the version that this script is part of the one that the unit "quorate" runs from its next start on. With a join file, which it moves
# to /etc/quorate, it also starts the member. It never restarts one, and never touches data or existing settings.
set -eu

fail() {
  echo "error: $1" >&2
  exit 1
}

home=$(cd "$(dirname "$0")/../.." && pwd -P)
installed=/etc/quorate/member.join

identity() {
  grep -E '^(cluster|name): ' "$1" | tr -d '\r'
}

[ "$(id -u)" = 0 ] || fail 'run this as root'
# The PATH of systemd's units.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
node -e 'const [major, minor] = process.versions.node.split("."); process.exit(major > 20 || (major == 20 && minor >= 15) ? 0 : 1)' 2> /dev/null ||
  fail 'install Node.js 20.15 or newer as /usr/bin/node or /usr/local/bin/node'
case $home in
  /home/* | /root/* | /tmp/* | /var/tmp/*) fail "the unit cannot see $home: unpack the archive in /opt" ;;
esac
if [ $# -gt 0 ]; then
  grep -qs '^key: ' "$1" || fail "$1 is not a join file: make one with \"quorate invite\""
  [ ! -e $installed ] || [ "$(identity "$1")" = "$(identity $installed)" ] ||
    fail "$1 is for another member than this machine's; if that one has left its cluster, delete $installed"
fi

id quorate > /dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/quorate --shell /usr/sbin/nologin quorate
install -d -m 755 /etc/quorate
install -d -m 700 -o quorate -g quorate /var/backups/quorate
umask 022
[ -e /etc/quorate/settings.yml ] ||
  echo '# Takes the fields of cluster.yml, except cluster, members and data. Read when the member starts.' > /etc/quorate/settings.yml
# Whatever the umask was where the archive was made.
chmod -R a+rX,go-w "$home"
ln -sf "$home/dist/cli/main.js" /usr/local/bin/quorate
install -m 644 "$home/deploy/systemd/quorate.service" /etc/systemd/system/
systemctl daemon-reload
[ $# -gt 0 ] || exit 0

# In one step: a running member reads the file again for a new certificate.
install -m 640 -g quorate "$1" $installed.new
rm "$1"
mv $installed.new $installed
systemctl enable --quiet quorate
systemctl start quorate || {
  journalctl --unit quorate --lines 10 --output cat --no-pager >&2
  fail 'the member did not start; when the cause is mended: systemctl start quorate'
}
