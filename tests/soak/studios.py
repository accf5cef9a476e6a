"""How each of the four studios is set up."""

import s3


def three_places(studio, release):
    studio.found(release, "ssd", "hdd")
    studio.invite(release, "friend", "nas")
    studio.invite(release, "cloud", "cloud")


def one_laptop(studio, release):
    laptop = studio.found(release, "ssd", "usb")
    bucket = [studio.stack.enter_context(s3.new_bucket(studio.folder)), "--keys-file", studio.folder / "keys.txt"]
    laptop.ask("bucket", "add", *bucket, "--site", "cloud", "--capacity", "5GB")
    studio.way_back = lambda: ["--bucket", *bucket]
    studio.after_update = lambda: laptop.ask("rule", "set", "3-2-1", "--originals")


def desk_and_road(studio, release):
    desk = studio.found(release, "ssd", "nas")
    road = studio.node(release, "road", "ssd", "usb")
    expected = road.ask("joining-id")["node"]
    code = desk.ask("invite", "--role", "studio", "--phrase-file", studio.phrase, "--expect", expected)["code"]
    road.ask("join", code, *road.words())
    studio.open_desk(road)


def two_colleagues(studio, _):
    anna = studio.found(studio.program, "ssd", "usb")
    ben = studio.node(studio.program, "ben", "ssd", "usb")
    ben.ask("init", *ben.words(), "--phrase-out", studio.folder / "ben.txt")
    ben.start(ben.listen)
    for host, guest in ((ben, anna), (anna, ben)):
        room = f"{studio.folder}/for-{guest.name},media=hdd,capacity=5GB"
        host.ask("join", guest.ask("invite")["code"], "--name", "host", "--site", host.name, "--volume", room)

    def host_address():
        return [node["addresses"][:1] for node in anna.ask("nodes")["nodes"] if node["name"] == "host"][0]

    studio.way_back = lambda: ["--peer", *host_address()]


ALL = (three_places, one_laptop, desk_and_road, two_colleagues)
