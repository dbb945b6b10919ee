/*
 * socket_peer.c: finds the user at the other end of a local TCP connection.
 *
 * Module: base/os. It asks Linux for that one socket, with sock_diag(7).
 * /proc/net/tcp would list all sockets, and can skip some while they change.
 */
#include "base_os.h"

#ifdef __linux__
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <unistd.h>

/* A user namespace shows every user that it does not map under this ID. */
#define OVERFLOW_USER 65534

static void copy_endpoint(const struct net_endpoint *endpoint, uint16_t *port,
                          uint32_t address[4]) {
    if (endpoint->any.sa_family == AF_INET) {
        *port = endpoint->v4.sin_port;
        address[0] = endpoint->v4.sin_addr.s_addr;
    } else {
        *port = endpoint->v6.sin6_port;
        memcpy(address, &endpoint->v6.sin6_addr, sizeof endpoint->v6.sin6_addr);
    }
}

static bool describe_socket(const struct net_endpoint *from,
                            const struct net_endpoint *to,
                            struct inet_diag_msg *found) {
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        {sizeof request, SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
        {(uint8_t)from->any.sa_family, IPPROTO_TCP,
         .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
    } reply = {0};
    struct inet_diag_sockid *id = &request.body.id;
    int link = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    bool has_reply;

    if (link < 0) {
        return false;
    }
    copy_endpoint(from, &id->idiag_sport, id->idiag_src);
    copy_endpoint(to, &id->idiag_dport, id->idiag_dst);
    /* The kernel replies before send() returns. */
    has_reply = send(link, &request, sizeof request, 0) == sizeof request &&
                recv(link, &reply, sizeof reply, MSG_DONTWAIT) == sizeof reply;
    (void)close(link);
    *found = reply.body;
    /* Without such a connection, it describes a listener on that port. */
    return has_reply && reply.head.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
           found->id.idiag_dport == id->idiag_dport;
}

bool socket_peer_is_trusted(int connection) {
    struct net_endpoint own = {.size = sizeof own.v6};
    struct net_endpoint peer = {.size = sizeof peer.v6};
    struct inet_diag_msg found;

    if (getsockname(connection, &own.any, &own.size) != 0 ||
        getpeername(connection, &peer.any, &peer.size) != 0 ||
        !describe_socket(&peer, &own, &found)) {
        return false;
    }
    /*
     * A closed socket has no inode, and seems to be root's. After a reset,
     * which getpeername() reports, another user may have taken its port.
     */
    if (found.idiag_inode == 0 || found.idiag_uid == OVERFLOW_USER ||
        getpeername(connection, &peer.any, &peer.size) != 0) {
        return false;
    }
    return found.idiag_uid == 0 || found.idiag_uid == geteuid();
}
#else
bool socket_peer_is_trusted(int connection) {
    (void)connection;
    return false;
}
#endif
