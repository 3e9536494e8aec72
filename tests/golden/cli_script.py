"""The commands that cli.py runs, in order, and the values in their output that vary.

The script runs once with `-o json` and once with `-o plain`, on separate clusters. A line is a holdfastctl command line, or
`! METHOD ARGUMENTS`, which calls that method of cli.Run to start a node or to wait for a state. `$name` stands for an
address, a path or an id. Remarks follow ` # `:

    =name       the id of the order that the command prints is `$name` from now on
    until=N     the command is repeated until its exit status is N
    rows=any    lists may be longer and in any order, but each recorded row must occur
    rows=first  the same, and only the first row is recorded
"""

NOT_PINNED = {
    "completion": "prints a shell script in every output format",
    "node metrics": "prints the Prometheus text format in every output format",
    "backup run": "is a service, and only logs",
    "serve": "is a service, and only logs",
}

# Values that a newer data format changes on purpose, as cli.py reports them. Each needs an upgrade note in the changelog.
DIFFERENCES = set()

# Members that 0.7.0 printed twice, and the name that remains.
FORMER_NAMES = {"id": "order_id", "sale": "sale_id", "user": "user_id", "token": "fencing_token"}

# JSON members of any command of which only the type is pinned. Times and unnamed order ids are recognised by their form.
VARYING_MEMBERS = """
detail cure error log_index created_index changed_index raised_index applied_index commit_index checkpoint_index last_index
first_index match_index index term last_term sequence digest from_digest bytes blocks commit duration_ms paused_ms secret
postgres_url format format_newest readers events_first events_next events_total last_event delivered_to persist_lag_ms
backup_warning stock_version
""".split()

# The same for single commands: JSON members, and columns of `-o plain` counted from 1. `numbers` stands for every number.
# A leading `?` also leaves the type open, and a leading `*` the length and the items of a list.
# They vary between runs, hosts or releases, or are text for people.
VARYING = {
    "version": "version 2 3 4",
    "key add": "id sha256 key 3 4",
    "check": "?cure 3 ?4",
    "cluster init": "6",
    "cluster format": "?raise_to ?not_released 1 3 ?4 ?5",
    "cluster database": "2",
    **dict.fromkeys(("sku put", "sku adjust", "sku count", "sku write-off", "payment returned"), "6"),
    **dict.fromkeys(("sku get", "sku list"), "12"),
    **dict.fromkeys(("order ship", "order unship"), "5"),
    "order ship --paid-before": "",
    **dict.fromkeys(("sale put", "sale pause", "sale resume", "sale close", "sale reopen", "sale clear"), "4"),
    "sale draw": "3",
    **dict.fromkeys(("eligibility grant", "eligibility revoke", "denylist add", "denylist remove"), "5"),
    **dict.fromkeys(("line leave", "credential revoke"), "4"),
    **dict.fromkeys(("line enter", "line show", "line list"), "entry_id rank 9"),
    **dict.fromkeys(("order place", "order replace", "order extend", "order set", "order cancel", "order pay", "order refund",
                     "order exchange"), "6"),
    "payment refunded": "5",
    "webhook add": "4",
    "webhook test": "id 4 5 6",
    "webhook rotate-secret": "2",
    "outbox list": "3",
    "outbox list bad --state retry": "event id 2 7",
    "user erase": "pseudonym numbers 1",
    "audit-log": "id number",
    "shard list": "4 5",
    "shard move": "rows 3 4 5",
    "persist status": "3 4 6",
    "persist adopt": "numbers description command release_command key requires *arguments",
    "cluster resume": "description command release_command key *arguments 6 7 8",
    "cluster apply-losses": "description message *arguments 7 10",
    "backup verify": "numbers",
    "backup restore": "3 5 6",
    "recover": "cluster_id action 1 2",
    "setup": "action 2",
    "config export": "mode owner group 2 3 4",
    "config import": "path mode owner group 1 2 3 4",
    "audit": "4",
    "status": "used max 3 6 13",
    "top": "numbers disk version ?commit_p50_us ?commit_p99_us ?write_us ?5 ?6",
    "endpoint status": "uptime_ms version disk disk_free_bytes log_write_age_ms clock_offset_ms elections 6 7 8 9 12 13 15 16",
    "endpoint health": "4",
    "endpoint hash": "2 3 5",
    **dict.fromkeys(("snapshot save", "snapshot inspect", "snapshot verify"), "version events_pending 3 4 8 9 10 11 17"),
    "snapshot restore": "5 6 7 8",
    **dict.fromkeys(("member add", "member promote", "member demote", "member replace", "member move", "member remove"),
                    "connected 3 4 5"),
    "member list": "5",
    "node verify": "3",
    "log inspect": "numbers",
    "demo up": "url urls admin_url endpoints monitoring cluster_key_file 2 3 4 7",
    "demo status": "pid address monitoring 2 4 6",
    "demo down": "stopped 2",
}

SMALL = """users-max = 5000
eligibilities-max = 6000
orders-max = 7000
idempotency-max = 8000
segment-size = 8MiB
"""
NAMES = {
    "cluster": "6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f001",
    "restored": "6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f002",
    "last": "6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f003",
    "fresh": "6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f004",
    "shelved": "6f1c2b1e-7f2a-4f0e-9c55-0a4de2a1f005",
}
FILES = {
    "root.key": "5e" * 32 + "\n",
    "known-keys": "anna support 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08\n",
    "stock.csv": "sku,title,received\nC,Cable,1\n",
    "count.csv": "sku,stock,committed\nlarge,20,1\nsmall,many,0\n",
    "shelf.csv": "sku,title,on hand\nbowl,Bowl,30\nplate,Plate,1\ntray,Tray,4\n",
    "members.csv": "Name,Customer\nAnn,ann\n",
    "etc/ctl.ini": "[holdfastctl]\ntimeout = 5s\n",
    "wrong.ini": "[holdfastd]\nno-such-option = 1\n",
    "small.ini": "[holdfastd]\n" + SMALL,
}
NODE = """[holdfastd]
id = {id}
data-dir = $dir/{cluster}-{id}
cluster-id = {cluster}
root-key-file = $dir/root.key
member = {members}
listen-http = off
postgres-url = "{url}"
postgres-servers-file = $dir/servers
shards = 2
low-space = 0
election-timeout = {timeout}
""" + SMALL
CTL = """[holdfastctl]
endpoints = $node1
cluster-key-file = $dir/ann.credential
postgres-url = "{url}"
postgres-servers-file = $dir/servers
"""

OPEN = "--opens 2020-01-01T00:00:00Z --closes 2120-01-01T00:00:00Z"
FIRST_CLUSTER = f"""
version
no-such-command
sku
sku get
sku get A --no-such-option
sku adjust A many
sku get A --consistency sometimes

credential create admin/ann $dir/ann.credential --root-key-file $dir/root.key
credential create gateway/one $dir/one.credential --root-key-file $dir/root.key
credential create gateway/one $dir/one.credential --root-key-file $dir/root.key
key add shop backend --api-keys-file $dir/api-keys
key list --api-keys-file $dir/known-keys
key remove 9f86d081884c --yes --api-keys-file $dir/known-keys
key remove 9f86d081884c --yes --api-keys-file $dir/known-keys
context add shop --endpoints $node1 --cluster-key-file $dir/ann.credential
context use shop
context list
context remove shop
context use shop
sale verify-draw $inputs/draw.json $inputs/entries.txt
sale verify-draw $inputs/draw.json $inputs/entries.txt --entry 0123
trace $inputs/traces.json
trace $inputs/traces.json --slowest 2
trace $inputs/traces.json --id 139e5a4338c3885a0000000000000006
trace $dir/none.json

status --timeout 200ms
sku get A --timeout 200ms
sku put A --timeout 200ms
endpoint status --timeout 200ms
endpoint health --timeout 200ms
migrate status --postgres-url postgresql://$closed/none

migrate status # rows=first
migrate up # rows=first
migrate status # rows=any
! start 1
cluster init --yes
cluster init --yes
! settle
check --config $dir/wrong.ini # rows=first
cluster format
cluster format raise --to 99 --yes
cluster database
cluster database none --yes

sku put A --title Radio --low 3
sku put B
sku put A --title Other --expected-version 9
sku adjust A +100 --reason delivery
sku adjust B +7
sku adjust A -999
sku count A 90 --reason inventory
sku import $dir/stock.csv --dry-run
sku import $dir/stock.csv --reason file
sku get none

sale put s --title Launch --currency EUR --offer A=250,max=9 --offer B=100,max=7 --orders-per-user 5 --units-per-user 30 {OPEN}
sale put s --offer A=300
sale put x --currency EUR --offer none=1 {OPEN}
sale put members --currency USD --offer A=1 --eligibility-required --eligibility-limit 2 --token-claim human=10m {OPEN}
sale put queue --currency EUR --offer C=5 --allocation line {OPEN}
sale put trial --currency EUR --offer A=1 --rehearsal {OPEN}
sale pause s
order place s --user ann --line A
sale resume s
sale close members
sale close members --yes
sale reopen members --closes 2121-01-01T00:00:00Z
sale clear trial --yes
sale get none
page set --shop Halden --accent '#7a1f5c' --home-url https://halden.example
page set s --description Radios
page get
page get s

eligibility grant members ann --use-by 2119-01-01T00:00:00Z
eligibility grant members bob
eligibility grant members bob
eligibility grant members cat
eligibility get members ann
eligibility list --sale members
eligibility revoke members bob
eligibility get members bob
order place members --user bob --line A

sale put shelf --currency EUR --offer C=5 {OPEN}
order place shelf --user dan --line C
line enter queue bob C --quantity 1
line enter queue cat C
line show queue bob
line list queue
line leave queue bob
line leave queue ann
line show queue nobody
sale put lots --currency EUR --offer C=5 --allocation draw --draws +1s --draw-source dice {OPEN} # until=0
sale draw lots 8d61d9100567de44 --yes # until=0
sale draw s 8d61d9100567de44 --yes

order place s --user ann --line A=4 --line B=2 --reference R-1 --note hello --idempotency-key first # =paid
order place s --user ann --line A=4 --line B=2 --reference R-1 --note hello --idempotency-key first
order place s --user ann --line A=1 --idempotency-key first
order place s --user bob --line B=7
order place s --user bob --line A=2 # =replaced
order replace $replaced --line A=3 # =second
order extend $second --for 30m
order set $second --reference R-2 --note later
order cancel $second --line A=1 # =third
order cancel $second
order cancel $third
order place s --user cat --line B=5 # =waiting
order pay $paid --amount 1 --currency EUR
order pay $paid --idempotency-key payment-1
order pay $paid --idempotency-key payment-2
order cancel $paid
order refund $paid --line A=1 --restock --reason returned --idempotency-key refund-1
order refund $waiting
sku write-off B 3 --reason broken
! settle
sku missing B
order get $paid
order get 0000000000001
order get x
order payments $paid
order list --sale s
order list --user ann --status paid
order list --sale none
payment list
payment returned payment-2
payment returned none
sku get A
sku list
sku list --limit 1
sku export
sku changes A
sale get s
sale list
sale changes s --limit 5

lease acquire report --owner me --ttl 1h
lease acquire report --owner you --ttl 1h
lease renew report --owner me --token 1 --ttl 1h
lease list
lease release report --owner me --token 9
lease release report --owner me --token 1
denylist add eve --reason bots --until 2119-01-01T00:00:00Z --yes
order place s --user eve --line A
denylist list
denylist remove eve --yes
credential revoke gateway/one --yes
credential list
credential create viewer/tom $dir/tom.credential --root-key-file $dir/root.key
sku adjust A +1 --cluster-key-file $dir/tom.credential

! settle
webhook add good http://$receiver/200 --type order.paid --from-start
webhook add bad http://$receiver/400 --type order.paid --from-start
webhook add bad http://$receiver/400
webhook test good
webhook test bad
webhook test none
! deliver
webhook rotate-secret good
webhook disable good --reason moving
webhook list
webhook enable good
outbox list
outbox list bad --state retry
outbox retry bad --all --yes
outbox skip bad --all --yes
outbox replay good --from 1 --dry-run
outbox replay good --from 1 --yes
webhook remove bad --yes
outbox prune --older-than 90d --dry-run
outbox prune --older-than 90d --yes
webhook remove good --yes
sale prune --older-than 2y --dry-run
sale prune --older-than 2y --yes
order prune --older-than 10y --dry-run
order prune --older-than 10y --yes
user erase nobody --yes
audit-log --about B
audit-log --refused --about A
user erase ann --only staff --dry-run
user erase ann --only staff --yes
persist accept-loss --dry-run

! settle
snapshot save $dir/backup
! settle
persist status
audit # rows=any
audit --no-postgres # rows=any
status # rows=any
top --once # rows=any
endpoint status
endpoint health
endpoint hash
snapshot save $dir/backup
snapshot inspect $dir/backup
snapshot verify $dir/backup
snapshot verify $dir/stock.csv
node rebuild $dir/$cluster-1 --yes
shard move 1 --to second
shard list
shard move 1 --to main

! settle
! start 2 100ms
member add 2 $raft2 $node2
member promote 2
! restart 2
! settle
member list
node drain 2 --yes
node undrain 2
! settle
member move-leader 2 --yes
! settle
member move-leader 1 --yes
! settle
! signal SIGSTOP
sku adjust A +1 --timeout 500ms --idempotency-key unknown # until=5
! signal SIGCONT
! settle
member demote 2 --to spare --yes
! start 3
member replace 2 3 $raft3 $node3 --yes
member add 4 $raft4 $node4 --as spare
member move 4 $raft2 $node2 --yes
member remove 4 --yes

! stop
node verify $dir/$cluster-1
log inspect $dir/$cluster-1
log inspect $dir/$cluster-1 --entries # rows=any
node rebuild $dir/$cluster-1 --yes
snapshot restore $dir/backup --data-dir $dir/$restored-1 --id 1 --member 1=$raft1/$node1 --cluster-id $restored
! start 1 10s $restored
! ready
persist adopt $dir/backup --cluster-id $restored --dry-run
persist adopt $dir/backup --cluster-id $restored --yes
! stop

demo up --dir $dir/demo --nodes 1 --no-postgres --node-config $dir/small.ini
demo status --dir $dir/demo # rows=any
demo down --dir $dir/demo --wipe --yes
"""

# The cluster that was restored from the first one.
RESTORED_CLUSTER = f"""
! start 1 10s $restored
! ready
cluster resume --dry-run # rows=any
cluster resume --yes # rows=any
cluster resume --yes
! settle
webhook clear-warning

sku put small --title Small
sku put large --title Large
sku adjust small +10
sku adjust large +10
sku put pair --part small=2
sku get pair
sale put shirts --currency EUR --offer small=250 --offer large=300 --offer pair=400 {OPEN}
sale put shirts --line-hold 10m --pending-payment-timeout 120h --buyer-exchange-until 2119-01-01T00:00:00Z
sale get shirts
order place shirts --user fay --line pair # =kit
order get $kit
order place shirts --user gus --line small # =shirt
order set $shirt --extra Delivery=490 --extra Voucher=-100
order pay $shirt --idempotency-key payment-3
order exchange $shirt --line large
order exchange $shirt --line large --waive-difference # =exchanged
! settle
order get $shirt
order list --user gus
sku import $dir/count.csv --shipped-until 2020-01-01T00:00:00Z --skip-bad-rows

! back_up
backup verify $dir/continuous # rows=first
backup verify $dir/none
backup restore $dir/continuous $dir/newest --no-postgres
! stop

setup --dir $dir/host --postgres none --dry-run # rows=first
config export $dir/exported $dir/known-keys --config-dir $dir/etc --passphrase-file $dir/root.key # rows=any
config import $dir/exported --root $dir/etc --passphrase-file $dir/root.key # rows=first
config import $dir/exported --root $dir/etc --passphrase-file $dir/small.ini
"""

# The same cluster, which is then recovered from the backup that lacks all this.
AFTER_THE_BACKUP = f"""
! start 1 10s $restored
! ready
sale put gifts --currency EUR --offer small=0 --offer large=2.50 --free-orders-wait {OPEN}
sale get gifts
order place gifts --user hal --line small
eligibility grant members --file $dir/members.csv --column Customer

order place shirts --user ida --line large=3 # =parcel
order pay $parcel --idempotency-key payment-4
order set $parcel --exchanges closed
order refund $parcel --line large --amount 1.00 --restock
payment refunded payment-4 --order $parcel --total 9.00 --currency EUR --as-of 2020-01-01T00:00:00Z --reason chargeback
payment refunded payment-4 --order $parcel --total 0 --currency EUR
payment refunded none --total 100 --currency EUR
! settle
order get $parcel
sale get shirts

! stop
! install
recover $dir/none --dir $dir/lost --yes
recover $dir/continuous --dir $dir/lost --dry-run # rows=first
recover $dir/continuous --dir $dir/lost --yes
"""

# The recovered cluster. It is restored again with many kinds of loss, and then rolled back.
RECOVERED_CLUSTER = f"""
! start_recovered
! ready
cluster resume --yes

sku put mug
sku put cup
sku adjust mug +50
sku adjust cup +50
sale put brief --currency EUR --offer cup=500 --payment-timeout 100ms --late-payment refund {OPEN}
order place brief --user joe --line cup # =overdue
order place brief --user kim --line cup # =returned

sale put shop --catalogue --currency EUR
sale put shop --offer mug=100
sale put shop --reset catalogue
order place shirts --user lea --line small --price small=1
order place shop --user lea --line mug=2 --price mug=12.90 # =cart
order replace $cart --line mug=2 --line cup
order replace $cart --line mug=2 --line cup --price cup=500 # =bought
order pay $bought --idempotency-key payment-5
order exchange $bought --line mug=2 --line large --price large=400 # =swapped
order place shop --user max --line mug # =unpriced
order pay $unpriced --idempotency-key payment-6
order get $swapped
sale get shop
user erase lea --yes
sku count mug 49 --unshipped 1 --sold 2
sku count mug 49 --unshipped 3 --sold 2

! expire $overdue
! expire $returned
order pay $overdue --idempotency-key late-1
order pay $overdue --accept-late --idempotency-key other
order pay $overdue --accept-late
order pay $returned --idempotency-key late-2
payment returned late-2
order pay $returned --accept-late

sale put kitchen --currency EUR --offer mug=1000,max=9 --offer cup=500,max=9 {OPEN}
order place kitchen --user ned --line mug=2 # =scratched
order pay $scratched --idempotency-key payment-7
order place kitchen --user oda --line mug # =reduced
order pay $reduced --idempotency-key payment-8
order refund $scratched --goodwill
order refund $scratched --amount 3.00 --goodwill --reason scratch
order refund $scratched --amount 2.00
order refund $reduced --amount 1.00
sale put kitchen --offer mug=900
order refund $scratched --line mug
order refund $scratched --line mug
order exchange $reduced --line cup
! settle
order get $scratched
order payments $scratched

sale close shirts --yes
sale put shirts --late-payment refund --reset buyer-exchange-until --closes 2119-01-01T00:00:00Z
sale put shirts --late-payment accept_if_available
sale list --phase paused,closed
sale list --phase sometimes

order place kitchen --user pat --line mug # =traded
order pay $traded --idempotency-key payment-9
order place kitchen --user quin --line mug # =unpaid
order place kitchen --user ray --line mug # =dropped
order place kitchen --user sue --line mug # =edited
! settle
snapshot save $dir/earlier
denylist add vic --reason bots --until 2119-01-01T00:00:00Z --yes
order pay $unpaid --idempotency-key payment-10
order pay $unpaid --idempotency-key payment-11
order cancel $dropped
order set $edited --extra Delivery=490 --note gift
order refund $overdue --amount 1.00 --goodwill --reason delay
order refund $overdue --line cup
order exchange $traded --line cup # =lost_exchange
order place shop --user tim --line cup=2 --price cup=500 # =lost_cart
order pay $lost_cart --idempotency-key payment-12
sale put kitchen --offer cup=400
sku adjust mug +5 --reason delivery
eligibility revoke members ann
! audited vic
! settle
! stop

snapshot restore $dir/earlier --data-dir $dir/$last-1 --id 1 --member 1=$raft1/$node1 --cluster-id $last
! start 1 10s $last
! ready
persist adopt $dir/earlier --cluster-id $last --yes
! save_losses $dir/losses.json
cluster resume --dry-run
cluster apply-losses $dir/none.json
cluster apply-losses $dir/losses.json
cluster apply-losses $dir/losses.json --yes --cluster-key-file $dir/tom.credential
cluster apply-losses $dir/losses.json --dry-run
cluster apply-losses $dir/losses.json --deferred $deferred --yes
order cancel $edited
cluster apply-losses $dir/losses.json --yes
sale put kitchen --offer cup=500
cluster apply-losses $dir/losses.json --deferred $deferred --yes
cluster apply-losses $dir/losses.json --release $unpaid --yes
cluster apply-losses $dir/losses.json --release $lost_cart --yes
cluster apply-losses $dir/losses.json --release $lost_cart --yes
sku get mug
sku get cup
cluster resume --yes
! settle
! stop

! copy $dir/$last-1 $dir/disk
! start 1 10s $last
! ready
sku adjust mug +1
! settle
! stop
! copy $dir/disk $dir/$last-1
! start 1 10s $last
! ready
cluster resume --dry-run # until=4
cluster resume --yes
order place shop --user uma --line mug
cluster apply-losses $dir/losses.json --yes
cluster resume --overrule --yes
"""

# A new cluster that records shipments. It is then restored, and loses shipments, a floor and orders.
SHIPPING_CLUSTER = """
! stop
! replace_databases
migrate up # rows=first
! start 1 10s $fresh
cluster init --yes
! settle

sale put shop --catalogue --currency EUR
sku put bowl --low 30
sku put plate --floor 2
sku put chair --floor -5
sku put pair --part bowl=2
sku put pair --floor 1
sku adjust bowl +20
sku adjust plate +6
sku get plate
order place shop --user vera --line plate=5
order place shop --user vera --line bowl=4 --line plate=2 --price bowl=500 --price plate=300 # =split
order place shop --user walt --line chair=2 # =backorder
order place shop --user xena --line bowl=3 --price bowl=500 # =boxed
order ship $split
order pay $split --idempotency-key payment-13
order pay $backorder --idempotency-key payment-14
order pay $boxed --idempotency-key payment-15

order ship $backorder
order ship $split --line bowl=5
order ship $split --line bowl=3 --line plate --idempotency-key parcel-1
order ship $split --line bowl=3 --line plate --idempotency-key parcel-1
order unship $split --line plate
order unship $split --line plate
order ship $boxed --accept-outdated
order ship $boxed
order unship $boxed --accept-outdated
order ship $boxed --line bowl=2
order ship
order refund $split --line bowl --restock --shipped --accept-outdated
order exchange $boxed --line bowl=2 --line plate --price plate=500 --shipped --accept-outdated # =reboxed
! settle
order get $split
order get $reboxed
order list --sku bowl
order list --sku plate --unshipped
credential create warehouse/wes $dir/wes.credential --root-key-file $dir/root.key
order list --sku bowl --unshipped --cluster-key-file $dir/wes.credential
order list --cluster-key-file $dir/wes.credential
sku changes bowl --shipments

! read_stock_version bowl
sku count bowl --on-hand 16 --stock-version $stock_version --reason inventory
sku count bowl --on-hand 15 --stock-version $stock_version
sku count bowl 15 --on-hand 15
sku count plate --on-hand 2 --yes
order place shop --user yuri --line bowl=2 --price bowl=500 # =uncovered
sku count bowl --on-hand 3 --yes
order pay $uncovered --idempotency-key payment-16
sku get bowl
sku list --prefix pl
sku list --prefix b --stock missing
sku list --prefix ch --stock sold_out
sku list --stock plenty
sku import $dir/shelf.csv --counted-at 2020-01-01T00:00:00Z --known-only --yes
sku import $dir/shelf.csv --counted-at now --dry-run
sku import $dir/shelf.csv --counted-at now --yes
sku list --stock low
! settle
top --once # rows=any

order ship --paid-before 2020-01-01T00:00:00Z --dry-run
order ship --paid-before now --dry-run
sku adjust chair +2
sku adjust plate +9
! settle
order ship --paid-before now --dry-run
order ship --paid-before now
order ship --paid-before now --yes
! settle
order list --sku chair
sku get bowl

order place shop --user zoe --line bowl=2 --price bowl=500 # =packed
order pay $packed --idempotency-key payment-17
! settle
snapshot save $dir/before-shipping
order ship $packed
order unship $packed --line bowl
sku put bowl --floor 1
order place shop --user abe --line bowl=3 --price bowl=500 # =lost_parcel
order pay $lost_parcel --idempotency-key payment-18
order ship $lost_parcel --line bowl
order place shop --user bea --line bowl --price bowl=500 # =lost_unpaid
! audited bea
! settle
! stop

snapshot restore $dir/before-shipping --data-dir $dir/$shelved-1 --id 1 --member 1=$raft1/$node1 --cluster-id $shelved
! start 1 10s $shelved
! ready
persist adopt $dir/before-shipping --cluster-id $shelved --yes
! save_losses $dir/shelf-losses.json
cluster resume --dry-run
sku get bowl
cluster apply-losses $dir/shelf-losses.json --yes
cluster resume --yes
cluster apply-losses $dir/shelf-losses.json --release-unpaid --yes
cluster apply-losses $dir/shelf-losses.json --shipped $lost_unpaid --yes
cluster apply-losses $dir/shelf-losses.json --shipped $lost_parcel --yes
cluster apply-losses $dir/shelf-losses.json --shipped $lost_parcel --yes
sku get bowl

setup --dir $dir/host --postgres none --shop-system yes --dry-run # rows=first
"""

# The script of a later release begins with the one before it, so one run of the last serves all recordings.
SCRIPTS = {
    "28541482": FIRST_CLUSTER + RESTORED_CLUSTER + AFTER_THE_BACKUP + RECOVERED_CLUSTER + SHIPPING_CLUSTER,
}
